import type { AccessKind, AccessNeed } from '../judge/index.ts'
import { isOk } from '../judge/index.ts'
import { method } from '../../proto/index.ts'
import { noteAccess, type AccessSeat } from './access-recorder.ts'
import { ignoreFaults } from './lease-load.ts'
import { OPERATION_TIMEOUT_MS } from './limits.ts'
import { AREAS } from './permission-load.ts'
import { recorded } from './workload.ts'

const revokeMethod = method('etcdserverpb.Lease', 'LeaseRevoke')

const OPTIONS = { timeoutMs: OPERATION_TIMEOUT_MS }
const TTL = 10

/** A lease that has a key on it, for others to try their hands at. */
export interface OpenLease {
  readonly id: bigint
  readonly key: string
  /** That made the key: who has not come so far lets anybody have the lease. */
  readonly revision: number
}

/** Those that users know of. */
export type OpenLeases = OpenLease[]

/** Grants a lease, hangs a key on it, and lets the others know. */
export async function leaveOpenLease(seat: AccessSeat, leases: OpenLeases): Promise<void> {
  const { client, context, number, random } = seat
  const { clock, nextId, recorder, zero } = context
  const area = AREAS[random.below(AREAS.length - 1)] ?? AREAS[0]
  const id = nextId()
  // No other operation is about such a key.
  const key = `${area}-${id}`
  const invoked = clock.now() - zero
  const lease = await ignoreFaults(client.lease.grant(TTL, OPTIONS))
  if (lease === undefined) return
  const operation = { type: 'put', key, value: `v${id}` } as const
  const put = await recorded(number, id, client, operation, { lease: lease.id }, context)
  // Whoever ends the lease deletes the key.
  const outcome = { type: 'unknown', error: 'the lease decides' } as const
  const returned = clock.now() - zero
  const end = { type: 'delete', key } as const
  recorder({ client: number, id: nextId(), operation: end, invoked, returned, outcome })
  if (isOk(put)) leases.push({ id: lease.id, key, revision: put.outcome.revision })
}

/** Ends, renews or looks into a lease of anybody's. */
export async function tryOpenLease(seat: AccessSeat, leases: OpenLeases): Promise<void> {
  const { client, random } = seat
  const open = leases[random.below(leases.length + 1)]
  if (open === undefined) return
  const { id, key, revision } = open
  const draw = random.below(4)
  if (draw === 0) {
    await attempt(seat, { what: `revoke the lease of ${key}`, kind: 'write', key }, async () => {
      await client.call(revokeMethod, { ID: id }, OPTIONS)
      return {}
    })
  } else if (draw === 1) {
    const wish = { what: `renew the lease of ${key}`, kind: 'write', key, lags: true } as const
    await attempt(seat, wish, async () => {
      const { header, TTL: ttl } = await client.lease.renewal(id, OPTIONS)
      const laggedAt = header?.revision ?? 0
      // A lease that is gone is nobody's.
      return ttl > 0 && laggedAt >= revision ? { laggedAt } : undefined
    })
  } else {
    const wish = { what: `see the keys of the lease of ${key}`, kind: 'read', key } as const
    await attempt(seat, wish, async () => {
      const { keys } = await client.lease.timeToLive(id, { ...OPTIONS, keys: true })
      return keys.length > 0 ? {} : undefined
    })
  }
}

/** Something about the lease of a key, which a member that `lags` may decide. */
interface LeaseWish {
  readonly what: string
  readonly kind: AccessKind
  readonly key: string
  readonly lags?: true
}

/** `ask` answers undefined where nothing was given, and how far the member lagged if it may. */
async function attempt(
  seat: AccessSeat,
  { what, kind, key, lags }: LeaseWish,
  ask: () => Promise<{ readonly laggedAt?: number } | undefined>,
): Promise<void> {
  const { clock, zero } = seat.context
  const now = (): number => clock.now() - zero
  const invoked = now()
  const needs: readonly AccessNeed[] = [{ kind, span: { key } }]
  const asked = ask().then(
    (given) => {
      if (given === undefined) return
      noteAccess(seat, { what, needs, invoked, returned: now(), ...given }, undefined)
    },
    (error: unknown) => {
      const laggedAt = lags && 0
      noteAccess(seat, { what, needs, invoked, returned: now(), laggedAt }, error)
      throw error
    },
  )
  await ignoreFaults(asked)
}
