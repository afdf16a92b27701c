import { errorText } from '../../../base/index.ts'
import { MemberError, type Member } from '../../member/index.ts'
import { AlarmType } from '../../../proto/index.ts'
import { alarmName } from '../services/alarm-name.ts'
import { toRpcError } from '../status.ts'

/** What the health checks need from the member. */
export type HealthCheckSource = Pick<
  Member,
  'clusterVersion' | 'figures' | 'leader' | 'learner' | 'linearizable' | 'move' | 'status' | 'store'
>

/** One check of a member's health; rejects with the reason when it fails. */
export interface MemberHealthCheck {
  readonly name: string
  readonly run: (member: HealthCheckSource, signal: AbortSignal) => Promise<void>
}

const dataCorruption: MemberHealthCheck = {
  name: 'data_corruption',
  run: async (member) => {
    const corrupt = member.status().alarms.some(({ alarm }) => alarm === AlarmType.CORRUPT)
    if (corrupt) throw new Error('alarm activated: CORRUPT')
  },
}

const serializableRead: MemberHealthCheck = {
  name: 'serializable_read',
  run: async (member) => {
    if (member.store.revision < 1) throw new Error('the store has no revision')
  },
}

const linearizableRead: MemberHealthCheck = {
  name: 'linearizable_read',
  run: (member, signal) => Promise.race([readAndWrite(member), aborted(signal)]),
}

/** Also waits for the log write: a hung disk blocks reads in etcd, and must fail this check too. */
async function readAndWrite(member: HealthCheckSource): Promise<void> {
  if (member.move.isUnderWay) throw new Error('the member follows etcd until the cut-over')
  await member.linearizable()
  await member.figures().logWrite
}

/** Rejects when `signal` aborts. The signal belongs to one request, so the listener cannot leak. */
function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const end = (): void => reject(new MemberError('cancelled', 'the health check timed out'))
    if (signal.aborted) end()
    else signal.addEventListener('abort', end, { once: true })
  })
}

const nonLearner: MemberHealthCheck = {
  name: 'non_learner',
  run: async (member) => {
    if (member.learner()) throw new Error('not supported for learner')
  },
}

/** The checks of `/livez`: whether the process should keep running. */
export const LIVE_CHECKS: readonly MemberHealthCheck[] = [serializableRead]

/** The checks of `/readyz`: whether the member should receive traffic. */
export const READY_CHECKS: readonly MemberHealthCheck[] = [
  dataCorruption,
  serializableRead,
  linearizableRead,
  nonLearner,
]

export interface HealthCheckResult {
  readonly name: string
  /** Undefined when it passed. */
  readonly failure: string | undefined
}

/** Runs checks concurrently. Failures have etcd's texts. */
export function runChecks(
  checks: readonly MemberHealthCheck[],
  member: HealthCheckSource,
  signal: AbortSignal,
): Promise<readonly HealthCheckResult[]> {
  return Promise.all(
    checks.map(async ({ name, run }) => {
      try {
        await run(member, signal)
        return { name, failure: undefined }
      } catch (error) {
        return { name, failure: errorText(toRpcError(error)) }
      }
    }),
  )
}

/** The result of etcd's older `/health` endpoint. */
export interface HealthEndpointResult {
  readonly healthy: boolean
  readonly reason: string
}

/**
 * Checks in etcd's order: alarms not in `excluded`, then the leader, then a read. With
 * `serializable` only this member is checked.
 */
export async function health(
  member: HealthCheckSource,
  excluded: ReadonlySet<string>,
  serializable: boolean,
  signal: AbortSignal,
): Promise<HealthEndpointResult> {
  const alarms = member.status().alarms.map(({ alarm }) => alarmName(alarm) ?? 'UNKNOWN')
  const reason = alarms.find((name) => !excluded.has(name))
  if (reason !== undefined) return { healthy: false, reason: `ALARM ${reason}` }
  if (!serializable && member.leader() === 0n) return { healthy: false, reason: 'RAFT NO LEADER' }
  const check = serializable ? serializableRead : linearizableRead
  const [result] = await runChecks([check], member, signal)
  const failure = result?.failure
  if (failure === undefined) return { healthy: true, reason: '' }
  return { healthy: false, reason: `RANGE ERROR:${failure}` }
}
