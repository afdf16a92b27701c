import type { AccessKind, RequiredPermission } from '../judge/index.ts'
import { isOk } from '../judge/index.ts'
import { method } from '../../proto/index.ts'
import { recordAccess, type AuthWorkloadUser } from './access-recorder.ts'
import { ignoreFaults } from './lease-load.ts'
import { OPERATION_TIMEOUT_MS } from './limits.ts'
import { AREAS } from './permission-load.ts'
import { recorded } from './workload.ts'

const grantMethod = method('etcdserverpb.Lease', 'LeaseGrant')
const revokeMethod = method('etcdserverpb.Lease', 'LeaseRevoke')

const OPTIONS = { timeoutMs: OPERATION_TIMEOUT_MS }
const TTL = 10

/** A lease with an attached key, which other users try to access. */
export interface SharedAccessLease {
  readonly id: bigint
  readonly key: string
  /** The key's revision. A member that has not reached it lets any user access the lease. */
  readonly revision: number
}

/** The leases that all users share. */
export type SharedAccessLeases = SharedAccessLease[]

/** Grants a lease, attaches a key, and adds the lease to `leases`. */
export async function leaveOpenLease(
  seat: AuthWorkloadUser,
  leases: SharedAccessLeases,
): Promise<void> {
  const { client, context, number, random } = seat
  const { clock, nextId, recorder, zero } = context
  const area = AREAS[random.below(AREAS.length - 1)] ?? AREAS[0]
  const id = nextId()
  // No other operation uses this key.
  const key = `${area}-${id}`
  const invoked = clock.now() - zero
  // `lease.grant` would repeat the request. A delayed copy can bring a revoked lease back without
  // its key, and any user may revoke a lease that has no keys.
  const lease = await ignoreFaults(client.call(grantMethod, { TTL }, OPTIONS))
  if (lease === undefined) return
  const operation = { type: 'put', key, value: `v${id}` } as const
  const put = await recorded(number, id, client, operation, { lease: lease.ID }, context)
  // Record the delete that the end of the lease will cause.
  const outcome = { type: 'unknown', error: 'deleted when the lease ends' } as const
  const returned = clock.now() - zero
  const end = { type: 'delete', key } as const
  recorder({ client: number, id: nextId(), operation: end, invoked, returned, outcome })
  if (isOk(put)) leases.push({ id: lease.ID, key, revision: put.outcome.revision })
}

/** Revokes, renews or inspects a random lease of any user. */
export async function tryOpenLease(
  seat: AuthWorkloadUser,
  leases: SharedAccessLeases,
): Promise<void> {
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
    const request = { what: `renew the lease of ${key}`, kind: 'write', key, lags: true } as const
    await attempt(seat, request, async () => {
      const { header, TTL: ttl } = await client.lease.renewal(id, OPTIONS)
      const laggedAt = header?.revision ?? 0
      // Renewing an expired lease proves nothing about permissions.
      return ttl > 0 && laggedAt >= revision ? { laggedAt } : undefined
    })
  } else {
    const request = { what: `see the keys of the lease of ${key}`, kind: 'read', key } as const
    await attempt(seat, request, async () => {
      const { keys } = await client.lease.timeToLive(id, { ...OPTIONS, keys: true })
      return keys.length > 0 ? {} : undefined
    })
  }
}

/** A request on the lease of a key. With `lags`, a lagging member may authorize it. */
interface LeaseAccessRequest {
  readonly what: string
  readonly kind: AccessKind
  readonly key: string
  readonly lags?: true
}

/** Records one request. `ask` returns undefined if the response revealed nothing protected. */
async function attempt(
  seat: AuthWorkloadUser,
  { what, kind, key, lags }: LeaseAccessRequest,
  ask: () => Promise<{ readonly laggedAt?: number } | undefined>,
): Promise<void> {
  const { clock, zero } = seat.context
  const now = (): number => clock.now() - zero
  const invoked = now()
  const needs: readonly RequiredPermission[] = [{ kind, span: { key } }]
  const asked = ask().then(
    (given) => {
      if (given === undefined) return
      recordAccess(seat, { what, needs, invoked, returned: now(), ...given }, undefined)
    },
    (error: unknown) => {
      const laggedAt = lags && 0
      recordAccess(seat, { what, needs, invoked, returned: now(), laggedAt }, error)
      throw error
    },
  )
  await ignoreFaults(asked)
}
