import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { BackupEnvironmentVariables, BackupOwner } from '../archive/index.ts'
import { LeaderBackups, leads, wholeSeconds, type LastBackup } from '../schedule/index.ts'
import {
  decodeJson,
  EMPTY_BYTES,
  encodeJson,
  errorText,
  showId,
  unlessAborted,
  UsageError,
  type Log,
} from '../../../base/index.ts'
import type { RunningMember } from '../../member/index.ts'
import { realClock, replaceFile } from '../../../os/index.ts'
import type { BackupPlace } from '../../../proto/index.ts'
import type { BackupMetrics } from '../../server/http/index.ts'
import { STORAGE_VERSION } from '../../server/index.ts'
import { readKey } from '../../state/mvcc/index.ts'
import { OWN_LEASE } from '../../../kube/control-plane/process/api-in-use.ts'
import type { BackupSettings } from '../../settings/backups.ts'
import { checkAccess, planBackups, type CheckedBackupSettings } from './backup-plan.ts'
import { ChangesProcess } from './changes-process.ts'
import { withLeaderMetrics } from './leader-metrics.ts'
import { runJob } from './run-job.ts'
import { BackgroundBackupVerifier } from '../verify/background.ts'
import { BackgroundVolumeBackups } from '../../../machines/backups/volumes/background.ts'

/** In the member's folder. It keeps the metric over a restart, and the schedule never reads it. */
const RECORD = 'last-backup.json'
/** Beside it. All in there can be deleted while no backup runs. */
const WORK_DIR = 'backup-work'
/** A proof follows a backup by five intervals or this, so a cluster that starts is left alone. */
const PROOF_DELAY_MS_MAX = 5 * 60_000
/** An empty member waits this long for the place to list its backups. */
const LOOK_MS = 5000

/** The scheduled backups of one member. */
export interface RunningBackupSchedule {
  readonly metrics: () => BackupMetrics
  close(): Promise<void>
}

/** The member's own folder, and that of the Kubernetes API's keys. */
interface MemberBackupPaths {
  readonly folder: string
  readonly keysDir: string
  /** Where the member serves that API, if it does. */
  readonly apiUrl: string | undefined
}

/** Backups whose flags are checked. */
export interface PreparedBackupSchedule {
  /** Tells commands where to find the history that the store has compacted. */
  readonly place: BackupPlace
  /** Rejects unless this process, or else a service with `variables`, can take them. */
  check(variables?: BackupEnvironmentVariables): Promise<void>
  /** See `MemberDeps.findOlderBackups`. A place that cannot be read must not prevent a start. */
  findOlder(clusterId: bigint, log: Log): Promise<string | undefined>
  /** Takes backups whenever the member leads. */
  start(member: RunningMember, folders: MemberBackupPaths, log: Log): Promise<RunningBackupSchedule>
}

/** Rejects as {@link planBackups} does. */
export async function planMemberBackups(
  settings: BackupSettings,
  hasApi: boolean,
): Promise<PreparedBackupSchedule> {
  const plan = await planBackups(settings, hasApi)
  return {
    place: { ...plan.location, passwordFile: plan.passwordFile },
    check: async (variables) => {
      if (variables) return (await import('../../../machines/backups/service-check.ts')).checkForService(plan, variables)
      await checkAccess(plan).catch((cause: unknown) => {
        throw new UsageError(errorText(cause), { cause })
      })
    },
    findOlder: async (clusterId, log) => {
      const { location } = plan
      const signal = AbortSignal.timeout(LOOK_MS)
      try {
        const job = runJob('older', { location, clusterId: showId(clusterId) }, signal)
        return (await unlessAborted(job, signal)) ?? undefined
      } catch (cause) {
        const error = signal.aborted ? `no answer for ${LOOK_MS / 1000} s` : errorText(cause)
        log.warn('cannot look for the backups of an older store', { place: location.url, error })
        return undefined
      }
    },
    start: (member, folders, log) => startBackups(member, plan, folders, log),
  }
}

async function startBackups(
  member: RunningMember,
  plan: CheckedBackupSettings,
  { folder, keysDir, apiUrl }: MemberBackupPaths,
  log: Log,
): Promise<RunningBackupSchedule> {
  const { location, schedule, keep, changesMs, budgetBytes, passwordFile } = plan
  const proofs = new BackgroundBackupVerifier({ clock: realClock, log })
  const volumes = new BackgroundVolumeBackups(log)
  /** The store's backup is good by then, and stays so if this fails. */
  const startVolumes = (backup: string, owner: BackupOwner, signal: AbortSignal): void => {
    if (apiUrl === undefined) return
    if (!plan.keepsVolumes) {
      return log.info('the backup has no local volumes; see --backup-volumes', { file: backup })
    }
    const order = {
      location,
      passwordFile,
      backup,
      owner,
      apiUrl,
      keysDir,
      cacheDir: join(folder, WORK_DIR, 'cache'),
      scratch: join(folder, WORK_DIR, 'repair'),
      mayPrune: !proofs.isReading,
    }
    volumes.start(backup, signal, () => runJob('volumes', order, signal))
  }
  const isApiUsed = (): boolean =>
    readKey(member.store, OWN_LEASE, member.store.revision) !== undefined
  let marking: Promise<void> | undefined
  /** Once per start, which follows each upgrade and each restore of the store. */
  const startMarks = (signal: AbortSignal): void => {
    if (apiUrl === undefined || !plan.keepsVolumes || !isApiUsed()) return
    const order = { location, passwordFile, apiUrl, keysDir }
    marking ??= runJob('marks', order, signal).catch((error: unknown) => {
      // The place may have no volumes yet. The next backup reports any other cause.
      log.debug('cannot record the backups in the volumes', { error: errorText(error) })
      marking = undefined
    })
  }
  const startProofs = (owner: BackupOwner, signal: AbortSignal): void => {
    if (budgetBytes === 0) return
    const delayMs = Math.min(5 * schedule.longestGapMs, PROOF_DELAY_MS_MAX)
    proofs.start({ delayMs, ready: () => volumes.ended() }, signal, async () => {
      const scratch = join(folder, WORK_DIR, 'proofs')
      const saved = backups.saver?.savedRevision
      // The store may have compacted that revision.
      const hash = saved
        ? await member.upkeep.hashHistory(saved, signal).catch(() => undefined)
        : undefined
      const order = { location, passwordFile, owner, budgetBytes, scratch, keysDir, hash }
      return runJob('verify', { ...order, apiUrl: isApiUsed() ? apiUrl : undefined }, signal)
    })
  }
  const record = join(folder, RECORD)
  // A follower would learn of a fault only when it leads. A mount that hangs must not hold it up.
  checkAccess(plan).catch((error: unknown) => {
    log.error('this member cannot take backups', { error: errorText(error) })
  })
  const archive = changesMs > 0 ? new ChangesProcess({ location, passwordFile }) : undefined
  const backups: LeaderBackups = new LeaderBackups({
    member,
    schedule,
    last: await recall(record, location.url),
    changes: archive && { archive, intervalMs: changesMs },
    storageVersion: STORAGE_VERSION,
    clock: realClock,
    log,
    survey: (now, verified, signal) => {
      startMarks(signal)
      return runJob('survey', { location, now, verified }, signal)
    },
    take: async (order, snapshot, signal) => {
      const keys = plan.keepsKeys ? keysDir : undefined
      const input = { ...order, keep, location, passwordFile, keysDir: keys }
      const taken = await runJob('take', input, signal, snapshot)
      if (taken.newest) startVolumes(taken.newest.name, order.origin, signal)
      startProofs(order.origin, signal)
      return taken
    },
    keysChangedAt: () => {
      const ca = plan.keepsKeys && statSync(join(keysDir, 'ca.crt'), { throwIfNoEntry: false })
      return ca ? wholeSeconds(ca.mtimeMs) : 0
    },
    remember: (last) => replaceFile(record, encodeJson({ ...last, to: location.url })),
  })
  const { scheduler, saver } = backups
  const unsubscribe = member.onLeaderChange(() => leads(member) || archive?.kill())
  const closing = new AbortController()
  const ownMetrics = (): BackupMetrics => ({
    lastSuccessSeconds: scheduler.last.time / 1000,
    // A former leader's backup may be larger than the newest.
    lastSizeBytes: leads(member) ? scheduler.last.bytes : 0,
    failures: scheduler.failures + volumes.failures + (saver?.failures ?? 0),
    lastFailureSeconds: Math.max(scheduler.failedAt, volumes.failedAt) / 1000,
    lastProofSeconds: (proofs.last?.storeProvenAt ?? 0) / 1000,
    damaged: leads(member) ? (proofs.last?.damaged ?? 0) : 0,
    intervalSeconds: schedule.longestGapMs / 1000,
    changesIntervalSeconds: changesMs / 1000,
    unsavedSeconds: backups.unsavedMs() / 1000,
  })
  return {
    metrics: withLeaderMetrics(member, ownMetrics, closing.signal),
    close: async () => {
      closing.abort()
      await backups.close()
      unsubscribe()
      archive?.kill()
      await marking
      await volumes.ended()
      await proofs.ended()
    },
  }
}

async function recall(record: string, url: string): Promise<LastBackup> {
  const { time, bytes, saved, to } =
    decodeJson(await readFile(record).catch(() => EMPTY_BYTES)) ?? {}
  const isValid = to === url && typeof time === 'number' && typeof bytes === 'number'
  return isValid ? { time, bytes, saved: saved as LastBackup['saved'] } : { time: 0, bytes: 0 }
}
