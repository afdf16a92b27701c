import type {
  BackupWriteAndPruneOptions,
  BackupLocationConfig,
  StoreMoment,
  BackupLocationScanResult,
} from '../archive/index.ts'
import type { RestoreBackupOptions } from '../../snapshot/index.ts'
import type { TermStart } from '../../../base/index.ts'
import type { ScheduledVerifyResult, ScheduledVerifyRequest } from '../verify/scheduled.ts'
import { RESTORE_BUMP } from '../../../base/backups/restore-bump.ts'

/** The hidden command that runs one job in a child process. */
export const BACKUP_JOB_COMMAND = 'backup-job'
/** The hidden command that writes a leader's changes to the place of its backups. */
export const CHANGES_JOB_COMMAND = 'backup-changes-job'

/**
 * The default revision bump, as in etcd's recovery guide. It exceeds the number of revisions
 * written between a backup and the loss of the cluster.
 */
export const BUMP_REVISIONS: number = RESTORE_BUMP

/**
 * The bump for a restore of `revision`. Clients may have seen the revisions of an earlier restore,
 * whose backups are in the same place. Whole bumps let members that restore in turn agree.
 */
export function bumpPast(highestRevision: number, revision: number): number {
  const bumpsIn = (of: number): number => Math.floor(of / BUMP_REVISIONS)
  return BUMP_REVISIONS * (1 + Math.max(bumpsIn(highestRevision) - bumpsIn(revision), 0))
}

/** A scheduled backup of the store. */
export interface StoreBackupRequest extends Omit<BackupWriteAndPruneOptions, 'checkPassword'> {
  readonly terms: readonly TermStart[]
  readonly location: BackupLocationConfig
}

/** The input and the result of each job. `take` also reads a snapshot from its standard input. */
export interface BackupJobCalls {
  readonly survey: (input: {
    readonly location: BackupLocationConfig
    readonly now: StoreMoment
    readonly verified: string | undefined
  }) => Promise<BackupLocationScanResult>
  /** See `describeOlderBackups`. The id has 16 hexadecimal digits. */
  readonly older: (input: {
    readonly location: BackupLocationConfig
    readonly clusterId: string
  }) => Promise<string | undefined>
  readonly take: (input: StoreBackupRequest) => Promise<BackupLocationScanResult>
  readonly verify: (input: ScheduledVerifyRequest) => Promise<ScheduledVerifyResult>
  readonly restore: (input: RestoreBackupOptions) => Promise<{ readonly revision: number }>
}
