import { sleep, type Random, timeLimit } from '../../base/index.ts'
import { ClientError } from '../../client/index.ts'
import {
  needsOf,
  showRecord,
  type RequiredPermission,
  type AuthDecisionRecord,
  type ClientOperation,
} from '../judge/index.ts'
import { leaveOpenLease, tryOpenLease, type SharedAccessLeases } from './access-leases.ts'
import { recordAccess, type AuthWorkloadUser } from './access-recorder.ts'
import { keysOf } from './perform.ts'
import { AREAS } from './permission-load.ts'
import { recorded } from './workload.ts'

/** The longest time for which a user keeps a watch open. */
const WATCH_MS = 2_000

/**
 * Runs a user that reads, writes, watches and uses leases until `signal` aborts, regardless of its
 * permissions. Returns the requests that were allowed or denied.
 */
export async function runUser(
  seat: Omit<AuthWorkloadUser, 'records'>,
  leases: SharedAccessLeases,
  signal: AbortSignal,
): Promise<readonly AuthDecisionRecord[]> {
  const asking = { ...seat, records: [] }
  const { context, random } = seat
  while (!signal.aborted) {
    const draw = random.below(10)
    if (draw === 0) await watchSome(asking)
    else if (draw === 1) await leaveOpenLease(asking, leases)
    else if (draw < 4) await tryOpenLease(asking, leases)
    else await operate(asking)
    await sleep(context.clock, random.next() * context.thinkMs)
  }
  return asking.records
}

async function operate(seat: AuthWorkloadUser): Promise<void> {
  const { client, context, number, random } = seat
  const id = context.nextId()
  const operation = randomAccess(random, `v${id}`)
  const options = { tells: random.below(2) === 0, nested: random.below(2) === 0 }
  const record = await recorded(number, id, client, operation, options, context)
  const { invoked, outcome, returned } = record
  const needs = needsOf(operation, options.tells)
  const lags = operation.type === 'range' && operation.serializable
  const laggedAt = lags ? (outcome.type === 'ok' ? outcome.revision : 0) : undefined
  const error = outcome.type === 'ok' ? undefined : new Error(outcome.error)
  recordAccess(seat, { what: showRecord(record), needs, invoked, returned, laggedAt }, error)
}

async function watchSome(seat: AuthWorkloadUser): Promise<void> {
  const { client, context, random } = seat
  const now = (): number => context.clock.now() - context.zero
  const span = { key: randomArea(random), end: AREAS.at(-1) ?? '' }
  const needs: readonly RequiredPermission[] = [{ kind: 'read', span }]
  const invoked = now()
  using stop = timeLimit(context.clock, random.next() * WATCH_MS)
  const watch = client.watch(keysOf(span), { previous: true, signal: stop.signal })
  const note = (laggedAt: number, error?: unknown): void => {
    recordAccess(seat, { what: 'watch', needs, invoked, returned: now(), laggedAt }, error)
  }
  try {
    // The watch starts after the revision of the member that accepted it.
    note((await watch.started) - 1)
    for await (const _ of watch);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error
    note(0, error)
  }
}

function randomArea(random: Random): string {
  return AREAS[random.below(AREAS.length - 1)] ?? AREAS[0]
}

function randomAccess(random: Random, value: string): ClientOperation {
  const area = randomArea(random)
  const key = `${area}${1 + random.below(3)}`
  const other = `${randomArea(random)}4`
  const draw = random.below(100)
  const read = { type: 'range', serializable: draw % 3 === 0, revision: 0 } as const
  if (draw < 20) return { ...read, key }
  if (draw < 35) return { ...read, key: `${area}1`, end: `${area}3` }
  if (draw < 40) return { ...read, key: AREAS[0], end: AREAS.at(-1) ?? '' }
  if (draw < 60) return { type: 'put', key, value }
  if (draw < 70) return { type: 'delete', key }
  if (draw < 75) return { type: 'delete', key: `${area}1`, end: `${area}9` }
  const conditions = draw < 85 ? [{ type: 'modRevision', key: other, revision: 0 } as const] : []
  const also = draw < 95 ? [] : [{ type: 'put', key: other, value: `${value}+` } as const]
  return { type: 'txn', conditions, writes: [{ type: 'put', key, value }, ...also] }
}
