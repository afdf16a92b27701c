import { setTimeout as wait } from 'node:timers/promises'
import { KeelsonError } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { isOk } from '../judge/index.ts'
import type { LocalCluster } from '../../store/process/local-cluster/index.ts'
import {
  ignoreFaults,
  OPERATION_TIMEOUT_MS,
  recorded,
  type WorkloadContext,
} from '../workloads/index.ts'
import { HEAL_TIMEOUT_MS, LOOK_INTERVAL_MS, QUIET_MS } from './limits.ts'
import { memberStatuses } from './member-status.ts'
import { LAST_CLIENT } from './service.ts'

/** A healed cluster does not serve, expire its leases, or converge. */
export class NotSettledError extends KeelsonError<'silent' | 'leased' | 'apart' | 'stuck'> {}

/**
 * Measures how long after `healedMs` (history time) the cluster acknowledged a put and its members
 * reached the same revision. Waits beyond the recovery limit, which a judge checks.
 */
export async function recover(
  cluster: LocalCluster,
  client: Client,
  context: WorkloadContext,
  healedMs: number,
): Promise<{ readonly servedMs: number; readonly agreedMs: number }> {
  const end = performance.now() + HEAL_TIMEOUT_MS
  const passedMs = (): number => Math.round(performance.now() - context.zero - healedMs)
  await putOnce(client, context, end)
  const servedMs = passedMs()
  await agree(cluster, client, 0, end)
  return { servedMs, agreedMs: passedMs() }
}

/**
 * Waits until all leases have expired and all members rest at the same revision, and returns that
 * revision. The load must have stopped.
 */
export async function settle(cluster: LocalCluster, client: Client): Promise<number> {
  const end = performance.now() + HEAL_TIMEOUT_MS
  await outliveLeases(client, end)
  return agree(cluster, client, QUIET_MS, end)
}

/** Applies the healing timeout to work that has no deadline of its own. */
export async function inTime<Value>(what: string, work: Promise<Value>): Promise<Value> {
  const done = new AbortController()
  const late = wait(HEAL_TIMEOUT_MS, undefined, { signal: done.signal }).then(() => {
    throw new NotSettledError('stuck', `${what} did not finish after healing`)
  })
  return Promise.race([work, late]).finally(() => done.abort())
}

/** Returns the revision once all members have had it for `quietMs`. */
async function agree(
  cluster: LocalCluster,
  client: Client,
  quietMs: number,
  end: number,
): Promise<number> {
  let revision = 0
  let since = performance.now()
  for (;;) {
    const statuses = await memberStatuses(cluster, client, OPERATION_TIMEOUT_MS)
    const revisions = new Set(statuses.map((status) => status?.revision ?? 0))
    const [only = 0] = revisions.size === 1 ? revisions : []
    if (only !== revision) {
      revision = only
      since = performance.now()
    }
    if (revision > 0 && performance.now() - since >= quietMs) return revision
    if (performance.now() > end) {
      const told = statuses.map((status, at) => {
        const name = cluster.members[at]?.spec.name
        return status === undefined
          ? `${name} not responding`
          : `${name} at revision ${status.revision}, term ${status.raftTerm}`
      })
      throw new NotSettledError('apart', `members do not agree after healing: ${told.join('; ')}`)
    }
    await wait(LOOK_INTERVAL_MS)
  }
}

/** Waits for all leases to expire, because each expiry is a write. */
async function outliveLeases(client: Client, end: number): Promise<void> {
  while ((await ignoreFaults(client.lease.list()))?.length !== 0) {
    if (performance.now() > end) {
      throw new NotSettledError('leased', 'unrenewed leases did not expire after healing')
    }
    await wait(LOOK_INTERVAL_MS)
  }
}

async function putOnce(client: Client, context: WorkloadContext, end: number): Promise<void> {
  for (;;) {
    const id = context.nextId()
    const operation = { type: 'put', key: 'chaos/end', value: `v${id}` } as const
    const record = await recorded(LAST_CLIENT, id, client, operation, {}, context)
    if (isOk(record)) return
    if (performance.now() > end) {
      const { outcome } = record
      const said = outcome.type === 'ok' ? '' : outcome.error
      throw new NotSettledError('silent', `no put succeeds after healing: ${said}`)
    }
    await wait(LOOK_INTERVAL_MS)
  }
}
