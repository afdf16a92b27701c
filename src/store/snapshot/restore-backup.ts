import { createHash } from 'node:crypto'
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { descendFrom, SILENT_LOG, type StoreLineage } from '../../base/index.ts'
import {
  createLevelDisk,
  isMemberLocked,
  linkedFolder,
  namesIn,
  placeLog,
  restoreMember,
  type RestoredCluster,
} from '../member/index.ts'
import { makeFolder, realClock, sha1, syncFolder } from '../../os/index.ts'
import { hostAddressesOf } from '../../rpc/index.ts'
import { SnapshotFileReader, type BackupProgressCallback } from './snapshot-file-reader.ts'
import { BackupError } from './errors.ts'
import { EtcdDatabase } from './etcd-database.ts'
import { growHeapFreely } from './heap-growth.ts'
import { restoreState, type StateRestoreCounts } from './restore-state.ts'
import { lowerPriority } from './lower-priority.ts'

/** The name prefix of a member directory that is still being restored. */
const UNFINISHED = 'member.restoring-'
/** An empty data directory on its own file system holds this. */
const LOST_AND_FOUND = 'lost+found'

/** The source and target of a restore. */
export interface RestoreBackupOptions extends RestoredCluster {
  /** A snapshot file of etcd or Keelson. */
  readonly file: string
  /** The new member's data directory; it must be missing or empty. */
  readonly dataDir: string
  /** The directory for its log; empty means inside `dataDir`. */
  readonly walDir: string
  /** Accepts a file with a missing or wrong checksum. */
  readonly skipHashCheck: boolean
  /** See {@link restoreState}. */
  readonly bumpRevision: number
}

/**
 * Creates a data directory from a backup. The member's directory gets its name only once it is
 * durable, so a half-restored member cannot start, and the next attempt starts over.
 */
export async function restoreBackup(
  options: RestoreBackupOptions,
  onProgress: BackupProgressCallback,
): Promise<StateRestoreCounts> {
  growHeapFreely()
  lowerPriority()
  const { bumpRevision, dataDir, skipHashCheck, walDir } = options
  const file = await SnapshotFileReader.open(options.file)
  try {
    const sum = await file.sum(!skipHashCheck, onProgress)
    const backup = new EtcdDatabase(file)
    await makeFolder(dataDir)
    await clearDataDir(dataDir)
    const folder = await mkdtemp(join(dataDir, UNFINISHED))
    try {
      // Only this name shows an interrupted restore, and leads to what it left in walDir.
      await syncFolder(dataDir)
      if (walDir !== '') await placeLog(folder, walDir)
      const disk = createLevelDisk(folder, SILENT_LOG)
      const content = {
        hash: contentId(sum, bumpRevision),
        lineage: lineageAfter(backup, bumpRevision),
      }
      const dns = { clock: realClock, log: SILENT_LOG, lookup: hostAddressesOf }
      const restored = await restoreMember(
        disk,
        sha1,
        options,
        content,
        (state) => restoreState(backup, state, bumpRevision),
        dns,
      )
      await syncFolder(folder)
      // The rename fails if a member has appeared meanwhile, since its directory is not empty.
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

/**
 * Throws `unfinished` after an interrupted restore, so that no empty member starts in its place.
 */
export async function refuseHalfRestored(dataDir: string): Promise<void> {
  const names = await namesIn(dataDir)
  const unfinished = names.some((name) => name.startsWith(UNFINISHED))
  if (!unfinished || names.includes('member')) return
  const text = `a restore into ${dataDir} was interrupted: run it again`
  throw new BackupError('unfinished', `${text}, or remove the directory`)
}

/**
 * It follows from the file and the bump alone, so all members that restore the file agree on it.
 */
function lineageAfter(backup: EtcdDatabase, bump: number): StoreLineage {
  const { clusterId, identity } = backup.owner() ?? {}
  const parent = { id: identity?.id, clusterId, revision: backup.revision() }
  const lineage = descendFrom('restored', parent, identity?.ancestors)
  return bump > 0 ? { ...lineage, raisedTo: parent.revision + bump } : lineage
}

/** Includes the bump, so that members restored with different flags reject each other too. */
function contentId(sum: Uint8Array, bumpRevision: number): bigint {
  const hash = createHash('sha256').update(sum).update(String(bumpRevision)).digest()
  return hash.readBigUInt64BE()
}

/** Removes the remains of interrupted restores. Throws `notEmpty`, or `busy` if one is running. */
async function clearDataDir(dataDir: string): Promise<void> {
  const names = (await namesIn(dataDir)).filter((name) => name !== LOST_AND_FOUND)
  const unfinished = names.filter((name) => name.startsWith(UNFINISHED))
  if (unfinished.length < names.length) {
    const text = `${dataDir} is not empty: a restore never overwrites data; give another --data-dir`
    throw new BackupError('notEmpty', text)
  }
  for (const name of unfinished) {
    const folder = join(dataDir, name)
    if (await isMemberLocked(folder)) {
      throw new BackupError('busy', `another restore is running in ${dataDir}: wait until it ends`)
    }
    await discard(folder)
  }
}

/** Removes a partly restored member and its log, wherever that is. */
async function discard(folder: string): Promise<void> {
  await rm(await linkedFolder(join(folder, 'log')), { recursive: true, force: true })
  await rm(folder, { recursive: true, force: true })
}
