import { KeelsonError } from '../../base/index.ts'

/**
 * Why a backup operation fails:
 * - `damaged`: the file is corrupt or not etcd's.
 * - `noSum`: the file has no checksum.
 * - `notEmpty`: the target of a restore holds data.
 * - `busy`: another restore or save is running there.
 * - `unfinished`: an earlier restore was interrupted.
 * - `noMember`: the directory holds no member.
 * - `notKept`: the path is etcd's database in a directory of Keelson, which does not write it.
 * - `compacted`, `futureRevision`: the backup does not hold that revision.
 * - `brokenChain`: a file of the saved changes is missing, damaged or foreign.
 * - `notSaved`: the backups do not have that time or revision.
 * - `encrypted`: the file needs a password.
 */
export type BackupErrorCode =
  | 'damaged'
  | 'noSum'
  | 'notEmpty'
  | 'busy'
  | 'unfinished'
  | 'noMember'
  | 'notKept'
  | 'compacted'
  | 'futureRevision'
  | 'brokenChain'
  | 'notSaved'
  | 'encrypted'

/** A backup that cannot be saved, read or restored. */
export class BackupError extends KeelsonError<BackupErrorCode> {}

/** The error for a corrupt `part` of a backup. */
export function damagedBackup(part: string, cause?: unknown): BackupError {
  const text = `${part} in the backup is damaged: use another backup`
  return new BackupError('damaged', text, { cause })
}
