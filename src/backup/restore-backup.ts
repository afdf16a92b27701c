import { createHash } from 'node:crypto'
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { SILENT_LOG } from '../base/index.ts'
import {
  createLevelDisk,
  isMemberLocked,
  linkedFolder,
  makeFolder,
  namesIn,
  placeLog,
  restoreMember,
  sha1,
  syncFolder,
  type RestoredCluster,
} from '../member/index.ts'
import { BackupFile, type OnProgress } from './backup-file.ts'
import { BackupError } from './errors.ts'
import { EtcdBackup } from './etcd-backup.ts'
import { growHeapFreely } from './heap-growth.ts'
import { restoreState, type RestoredState } from './restore-state.ts'
import { stepAside } from './lower-priority.ts'

/** What the directory of a member that is not whole yet is called, with more behind. */
const UNFINISHED = 'member.restoring-'
/** On a device of its own, a data directory is not quite empty. */
const LOST_AND_FOUND = 'lost+found'

/** Where a backup comes from, and what becomes of it. */
export interface RestoreOptions extends RestoredCluster {
  /** A snapshot file of etcd's tools or ours. */
  readonly file: string
  /** Of the member to be: missing, or empty. */
  readonly dataDir: string
  /** Where its log shall live; empty: in `dataDir`. */
  readonly walDir: string
  /** Takes a file without a checksum, or with a wrong one. */
  readonly skipHashCheck: boolean
  /** See {@link restoreState}. */
  readonly bumpRevision: number
}

/**
 * Makes a data directory of a backup. The member's directory has its name only once all of it is
 * durable, so that nothing half restored can start; the next try begins anew.
 */
export async function restoreBackup(
  options: RestoreOptions,
  onProgress: OnProgress,
): Promise<RestoredState> {
  growHeapFreely()
  stepAside()
  const { bumpRevision, dataDir, skipHashCheck, walDir } = options
  const file = await BackupFile.open(options.file)
  try {
    const sum = await file.sum(!skipHashCheck, onProgress)
    const backup = new EtcdBackup(file)
    await makeFolder(dataDir)
    await clearDataDir(dataDir)
    const folder = await mkdtemp(join(dataDir, UNFINISHED))
    try {
      // Only this name tells of a restore that was cut short, and leads to what it left in walDir.
      await syncFolder(dataDir)
      if (walDir !== '') await placeLog(folder, walDir)
      const disk = createLevelDisk(folder, SILENT_LOG)
      const content = contentId(sum, bumpRevision)
      const restored = await restoreMember(disk, sha1, options, content, (state) =>
        restoreState(backup, state, bumpRevision),
      )
      await syncFolder(folder)
      // A member that has come meanwhile is not replaced: its directory is not empty.
      await rename(folder, join(dataDir, 'member'))
      await syncFolder(dataDir)
      return restored
    } catch (error) {
      await discard(folder)
      throw error
    }
  } finally {
    await file.close()
  }
}

/** Throws `unfinished` where a restore was killed: an empty member shall not take its place. */
export async function refuseHalfRestored(dataDir: string): Promise<void> {
  const names = await namesIn(dataDir)
  const unfinished = names.some((name) => name.startsWith(UNFINISHED))
  if (!unfinished || names.includes('member')) return
  const text = `a restore into ${dataDir} did not come to its end: run it again`
  throw new BackupError('unfinished', `${text}, or remove the directory`)
}

/** Members that were restored with other flags shall not meet either. */
function contentId(sum: Uint8Array, bumpRevision: number): bigint {
  const hash = createHash('sha256').update(sum).update(String(bumpRevision)).digest()
  return hash.readBigUInt64BE()
}

/**
 * Removes what restores have left that did not end. Throws `notEmpty`, and `busy` for one that
 * runs.
 */
async function clearDataDir(dataDir: string): Promise<void> {
  const names = (await namesIn(dataDir)).filter((name) => name !== LOST_AND_FOUND)
  const unfinished = names.filter((name) => name.startsWith(UNFINISHED))
  if (unfinished.length < names.length) {
    const text = `${dataDir} is not empty: nothing is restored over data; give another --data-dir`
    throw new BackupError('notEmpty', text)
  }
  for (const name of unfinished) {
    const folder = join(dataDir, name)
    if (await isMemberLocked(folder)) {
      throw new BackupError('busy', `another restore is under way in ${dataDir}: wait for its end`)
    }
    await discard(folder)
  }
}

/** Removes what did not become a member, with its log, wherever that is. */
async function discard(folder: string): Promise<void> {
  await rm(await linkedFolder(join(folder, 'log')), { recursive: true, force: true })
  await rm(folder, { recursive: true, force: true })
}
