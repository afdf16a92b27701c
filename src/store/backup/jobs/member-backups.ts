import { statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { BackupOwner } from '../archive/index.ts'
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
import type { BackupSettings } from '../../settings/backups.ts'
import { checkAccess, planBackups, type CheckedBackupSettings } from './backup-plan.ts'
import { ChangesProcess } from './changes-process.ts'
import { withLeaderMetrics } from './leader-metrics.ts'
import { runJob } from './run-job.ts'
import { BackgroundVerifier } from '../verify/background-verifier.ts'
import type { ScheduledVerifyRequest } from '../verify/scheduled.ts'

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

/** What the cluster half adds to the backups of a member that serves the Kubernetes API. */
export interface ObjectBackups {
  /** The folder of that API's keys. */
  readonly keysDir: string
  start(context: ObjectBackupContext): Promise<RunningObjectBackups>
}

export interface ObjectBackupContext {
  readonly member: RunningMember
  readonly plan: CheckedBackupSettings
  /** A folder whose content can be deleted while no backup runs. */
  readonly workDir: string
  /** Whether a proof reads the place now, so that nothing may be deleted from it. */
  readonly isProving: () => boolean
  readonly log: Log
}

/** The work that follows the store's own backups. Its failure leaves those good. */
export interface RunningObjectBackups {
  readonly failures: number
  /** In Unix milliseconds. */
  readonly failedAt: number
  /** Where a proof is published. Undefined unless the API is in use: a request would begin that. */
  readonly api: ScheduledVerifyRequest['api']
  surveying(signal: AbortSignal): void
  taken(backup: string, owner: BackupOwner, signal: AbortSignal): void
  /** Resolves when no backup of this kind is being saved. */
  saved(): Promise<void>
  /** Resolves when no job runs. */
  ended(): Promise<void>
}

/** Backups whose flags are checked. */
export interface PreparedBackupSchedule {
  /** Tells commands where to find the history that the store has compacted. */
  readonly place: BackupPlace
  readonly plan: CheckedBackupSettings
  /** Rejects unless this process can take them. */
  check(): Promise<void>
  /** See `MemberDeps.findOlderBackups`. A place that cannot be read must not prevent a start. */
  findOlder(clusterId: bigint, log: Log): Promise<string | undefined>
  /** Takes backups whenever the member leads. */
  start(member: RunningMember, folder: string, log: Log): Promise<RunningBackupSchedule>
}

/** Rejects as {@link planBackups} does. */
export async function planMemberBackups(
  settings: BackupSettings,
  objects: ObjectBackups | undefined,
): Promise<PreparedBackupSchedule> {
  const plan = await planBackups(settings, objects !== undefined)
  return {
    place: { ...plan.location, passwordFile: plan.passwordFile },
    plan,
    check: async () => {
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
    start: (member, folder, log) => startBackups(member, plan, objects, folder, log),
  }
}

async function startBackups(
  member: RunningMember,
  plan: CheckedBackupSettings,
  objectBackups: ObjectBackups | undefined,
  folder: string,
  log: Log,
): Promise<RunningBackupSchedule> {
  const { location, schedule, keep, changesMs, budgetBytes, passwordFile } = plan
  const proofs = new BackgroundVerifier({ clock: realClock, log })
  const workDir = join(folder, WORK_DIR)
  const isProving = (): boolean => proofs.isReading
  const objects = await objectBackups?.start({ member, plan, workDir, isProving, log })
  const keysDir = plan.keepsKeys ? objectBackups?.keysDir : undefined
  const startProofs = (owner: BackupOwner, signal: AbortSignal): void => {
    if (budgetBytes === 0) return
    const delayMs = Math.min(5 * schedule.longestGapMs, PROOF_DELAY_MS_MAX)
    proofs.start({ delayMs, ready: async () => objects?.saved() }, signal, async () => {
      const scratch = join(workDir, 'proofs')
      const saved = backups.saver?.savedRevision
      // The store may have compacted that revision.
      const hash = saved
        ? await member.upkeep.hashHistory(saved, signal).catch(() => undefined)
        : undefined
      const order = { location, passwordFile, owner, budgetBytes, scratch, hash }
      return runJob('verify', { ...order, api: objects?.api }, signal)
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
      objects?.surveying(signal)
      return runJob('survey', { location, now, verified }, signal)
    },
    take: async (order, snapshot, signal) => {
      const input = { ...order, keep, location, passwordFile, keysDir }
      const taken = await runJob('take', input, signal, snapshot)
      if (taken.newest) objects?.taken(taken.newest.name, order.origin, signal)
      startProofs(order.origin, signal)
      return taken
    },
    keysChangedAt: () => {
      const ca = keysDir && statSync(join(keysDir, 'ca.crt'), { throwIfNoEntry: false })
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
    failures: scheduler.failures + (objects?.failures ?? 0) + (saver?.failures ?? 0),
    lastFailureSeconds: Math.max(scheduler.failedAt, objects?.failedAt ?? 0) / 1000,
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
      await objects?.ended()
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
