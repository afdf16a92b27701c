import type { LeaseGrantRequest } from '../../../proto/generated/messages.ts'
import { LeaseError } from './errors.ts'

/** The longest time to live, in seconds (etcd's limit, some 285 years). */
export const TTL_MAX_SECONDS = 9_000_000_000

/**
 * The shortest time to live, in seconds, that survives an election: one and a half election
 * timeouts, rounded up (etcd; 2 s by default).
 */
export function minTtlSeconds(electionTicks: number, heartbeatMs: number): number {
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * heartbeatMs) / 1000)
}

/**
 * Returns the grant to propose, with its TTL raised to at least `minTtl` seconds. The minimum
 * depends on this member's flags, so it is applied before the log; applied after it, as in etcd,
 * members with different flags would diverge. Throws `ttlTooLarge`. The caller replaces an ID of 0.
 */
export function checkGrant(request: LeaseGrantRequest, minTtl: number): LeaseGrantRequest {
  refuseTooLarge(request.TTL)
  return { ID: request.ID, TTL: Math.max(request.TTL, minTtl) }
}

/** Throws `ttlTooLarge` above {@link TTL_MAX_SECONDS}. */
export function refuseTooLarge(ttl: number): void {
  if (ttl <= TTL_MAX_SECONDS) return
  throw new LeaseError(
    'ttlTooLarge',
    `a time to live of ${ttl} s is more than ${TTL_MAX_SECONDS} s`,
  )
}
