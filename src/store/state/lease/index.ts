/**
 * lease: leases and the keys attached to them.
 *
 * Grants, revokes, checkpoints and attachments are replicated and equal on all members. Deadlines
 * exist only on the leader: `promote` sets them, `demote` drops them, and they are never stored.
 *
 * Invariants: a lease never expires before its TTL has passed on the leader's clock since its last
 * renewal; a key is attached only to a lease that exists; the stored records and the leases in
 * memory agree. This module never reads a clock (callers pass monotonic milliseconds) and never
 * deletes keys. Expiry only selects leases, whose revokes then go through the log.
 */
export { checkGrant, minTtlSeconds, TTL_MAX_SECONDS } from './check-grant.ts'
export { LeaseError, type LeaseErrorCode } from './errors.ts'
export { decodeLease, LEASE_PREFIX } from './record.ts'
export { EXPIRED_RETRY_MS, Lessor } from './lessor.ts'
