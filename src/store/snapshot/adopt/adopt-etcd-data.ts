import { join } from 'node:path'
import {
  decodeJson,
  encodeJson,
  type MemberDataDisk,
  type Log,
  type LogFields,
} from '../../../base/index.ts'
import {
  createLevelDisk,
  isInitialised,
  isMemberLocked,
  placeLog,
  removeUnfinished,
  seedMember,
  type SeededState,
} from '../../member/index.ts'
import { realClock } from '../../../os/index.ts'
import { AlarmAction } from '../../../proto/index.ts'
import { SnapshotFileReader } from '../snapshot-file-reader.ts'
import { BoltError } from '../bolt/index.ts'
import { BackupError } from '../errors.ts'
import { EtcdDatabase } from '../etcd-database.ts'
import { FLUSH_BYTES, restoreState } from '../restore-state.ts'
import { isDoubtfulRefusal } from './doubtful-refusal.ts'
import { AdoptionError, doubtful, unreadable } from './errors.ts'
import { findEtcdFiles, fingerprint, isEtcdRunning, type EtcdDataFiles } from './etcd-files.ts'
import { isFreshRestore } from './etcd-members.ts'
import { entriesAfter, scanWal, type EtcdWalSummary } from './etcd-wal.ts'
import { planCluster } from './plan-cluster.ts'
import { requestOf } from './replay-entry.ts'

/** The file in `member/` that records the fingerprint of etcd's files at the adoption. */
const ADOPTED = 'adopted.json'
const PROGRESS_EVERY_MS = 5_000

/** The server's flags that bear on an adoption. */
export interface AdoptEtcdDataOptions {
  readonly dataDir: string
  /** Empty if the WAL is inside `dataDir`. */
  readonly walDir: string
  /** Adopts a member of a larger cluster as a cluster of its own. */
  readonly forceNewCluster: boolean
}

/** Logs the current step, at most once in a while. */
type EtcdAdoptionProgressLogger = (step: string, fields: LogFields) => void

/**
 * Prepares a data directory that holds etcd's files for the start of a member: imports them the
 * first time, and checks on later starts that etcd has not run since. Does nothing for any other
 * directory. Throws {@link AdoptionError}, DataDirError and DiskError.
 */
export async function adoptEtcdData(options: AdoptEtcdDataOptions, log: Log): Promise<void> {
  const files = await findEtcdFiles(options.dataDir, options.walDir)
  const hasWal = files.segments.length > 0
  if (!files.hasDatabase && !hasWal) return
  const disk = createLevelDisk(files.folder, log)
  if (await isInitialised(disk)) {
    // etcd leaves both behind. One alone is the rest of a cleanup.
    if (files.hasDatabase && hasWal) await refuseDiverged(files, disk, log)
    return
  }
  if (!files.hasDatabase)
    throw unreadable(`it has a WAL in ${files.walDir}, but no ${files.database}`)
  if (!hasWal) {
    throw unreadable(
      `${files.walDir} holds no WAL (if etcd ran with --wal-dir, ` +
        'pass the same --wal-dir to Keelson)',
    )
  }
  await refuseRunning(files)
  const file = await SnapshotFileReader.open(files.database)
  try {
    await adopt(files, file, disk, options, log)
  } catch (error) {
    if (!(error instanceof BoltError || error instanceof BackupError)) throw error
    throw unreadable(`${files.database}: ${error.message}`, error)
  } finally {
    await file.close()
  }
}

async function adopt(
  files: EtcdDataFiles,
  file: SnapshotFileReader,
  disk: MemberDataDisk,
  { forceNewCluster, walDir }: AdoptEtcdDataOptions,
  log: Log,
): Promise<void> {
  log.info("adopting etcd's data directory", { database: files.database, wal: files.walDir })
  const progress = progressTo(log)
  const wal = scanWal(files.segments, (index) => progress('checking the WAL', { index }))
  const before = await fingerprint(files, wal.end)
  const database = new EtcdDatabase(file)
  const seed = await planCluster(files, wal, database, forceNewCluster)
  if (walDir !== '') await placeLog(files.folder, walDir)
  if (await isMemberLocked(files.folder)) {
    throw new AdoptionError('inUse', `another Keelson is adopting ${files.folder}`)
  }
  await removeUnfinished(disk)
  let revision = 0
  await seedMember(disk, seed, {
    async populate(state) {
      // Alarms decide which of the replayed entries fail. A restore drops the old cluster's.
      for (const alarm of isFreshRestore(wal) ? [] : database.alarms()) {
        state.machine.alarms.run({ ...alarm, action: AlarmAction.ACTIVATE })
      }
      await restoreState(database, state, 0, (step, at) => progress(step, { revision: at }))
    },
    async update(state) {
      await replay(wal, state, progress)
      revision = state.machine.store.revision
      await refuseRunning(files)
      if ((await fingerprint(files, wal.end)) !== before) {
        throw new AdoptionError(
          'inUse',
          `etcd ran on ${files.folder} while Keelson was adopting it: start Keelson again`,
        )
      }
      await disk.writeFile(ADOPTED, encodeJson({ fingerprint: before, walEnd: wal.end, revision }))
    },
  })
  log.info("adopted etcd's data directory", {
    revision,
    'replayed-entries': Math.max(wal.lastIndex - seed.position.index, 0),
    members: seed.members.size,
    'local-member-id': seed.identity.memberId.toString(16),
    'cluster-id': seed.identity.clusterId.toString(16),
  })
  warnOfStaleFiles(files, log)
  if (database.auth().enabled) {
    log.warn("etcd's simple tokens have ended: a client must log in again, also to renew a lease")
  }
}

/**
 * Applies the entries that etcd's database lacks. That includes those past the WAL's commit index,
 * which etcd writes lazily: the only voter has committed, or would commit, all of its log.
 */
async function replay(
  wal: EtcdWalSummary,
  state: SeededState,
  progress: EtcdAdoptionProgressLogger,
): Promise<void> {
  const { backend, machine } = state
  for (const entry of entriesAfter(wal, machine.appliedIndex)) {
    const request = await requestOf(entry)
    const outcome = machine.applyNormal(entry.Index, machine.appliedTerm, request)
    // Any other request that fails here failed in etcd too.
    if (
      request &&
      outcome &&
      'refusal' in outcome &&
      isDoubtfulRefusal(request, outcome.refusal.code)
    ) {
      throw doubtful(entry.Index, outcome.refusal.message)
    }
    progress('replaying the WAL', { index: entry.Index, 'last-index': wal.lastIndex })
    if (backend.pendingBytes >= FLUSH_BYTES) await backend.flush(false)
  }
}

async function refuseRunning(files: EtcdDataFiles): Promise<void> {
  if (!(await isEtcdRunning(files))) return
  throw new AdoptionError('inUse', `etcd is running on ${files.folder}: stop it first`)
}

/** Once both programs have run on a directory, only the operator knows whose data counts. */
async function refuseDiverged(files: EtcdDataFiles, disk: MemberDataDisk, log: Log): Promise<void> {
  const bytes = await disk.readFile(ADOPTED)
  const { fingerprint: before, walEnd } = (bytes && decodeJson(bytes)) ?? {}
  if (typeof walEnd === 'number' && before === (await fingerprint(files, walEnd))) {
    return warnOfStaleFiles(files, log)
  }
  const isWalInside = files.walDir === join(files.folder, 'wal')
  const ownLog = isWalInside ? '' : `, and ${join(files.walDir, 'log')}`
  const text = [
    `etcd's files in ${files.folder} have changed since Keelson took the directory over, so each`,
    "may hold writes that the other lacks. To continue with Keelson's data, move away",
    `${etcdPaths(files)}. To adopt etcd's data instead, move away everything in ${files.folder}`,
    `except snap and wal${ownLog}`,
  ]
  throw new AdoptionError('diverged', text.join(' '))
}

function warnOfStaleFiles(files: EtcdDataFiles, log: Log): void {
  const text = "etcd's files are kept for a rollback, but get no new writes: remove them when done"
  log.warn(text, { files: etcdPaths(files) })
}

function etcdPaths({ snapDir, walDir }: EtcdDataFiles): string {
  return `${snapDir} and ${join(walDir, '*.wal')}`
}

function progressTo(log: Log): EtcdAdoptionProgressLogger {
  let loggedAt = realClock.now()
  return (step, fields) => {
    if (realClock.now() - loggedAt < PROGRESS_EVERY_MS) return
    loggedAt = realClock.now()
    log.info("still adopting etcd's data directory", { step, ...fields })
  }
}
