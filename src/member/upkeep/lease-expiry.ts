import type { Clock, Log, Timer } from '../../base/index.ts'
import { errorText } from '../../base/index.ts'
import type { Lessor } from '../../state/lease/index.ts'
import type { Init, LeaseCheckpoint } from '../../proto/index.ts'
import { MemberError, type Caller } from '../api.ts'
import { LIMITS } from '../limits.ts'

export interface LeaseExpiryHost {
  lessor(): Lessor
  /** Revokes through the log, unless aborted before raft has it. */
  revoke(id: bigint, signal: AbortSignal): Promise<void>
  /**
   * Tells the other members what is left of leases, unless aborted before raft has it; undefined
   * where they need not know.
   */
  readonly checkpoint:
    ((due: readonly Init<LeaseCheckpoint>[], caller: Caller) => unknown) | undefined
}

/**
 * The leader's duty over leases: it alone decides that one has expired, and revokes it through the
 * log. Runs between `lead` and `follow`.
 */
export class LeaseExpiry {
  /** Leases that this member, as the leader, revoked since their time was over. */
  expired = 0
  readonly #clock: Clock
  readonly #log: Log
  readonly #host: LeaseExpiryHost
  /** Each with its own way to take it back. */
  readonly #revoking = new Map<bigint, AbortController>()
  #timer: Timer | undefined
  /** Aborted when this leadership is over. */
  #leadership = new AbortController()
  /** When deadlines are looked at next for the other members' sake. */
  #checkpointMs = 0
  /** Until then no lease is revoked: one was refused, as where too much waits. */
  #refusedUntilMs = 0

  constructor(clock: Clock, log: Log, host: LeaseExpiryHost) {
    this.#clock = clock
    this.#log = log
    this.#host = host
  }

  get leading(): boolean {
    return this.#timer !== undefined
  }

  /**
   * Starts to count. Every lease gets its whole TTL and `extendMs` beyond: nobody could renew while
   * there was no leader (etcd).
   */
  lead(extendMs: number): void {
    if (this.#timer !== undefined) return
    this.#host.lessor().promote(this.#clock.now(), extendMs)
    this.#schedule()
  }

  /**
   * Stops to count. Revokes that raft does not have yet are taken back: forwarded to the next
   * leader, they would end leases that were renewed there meanwhile (etcd #15247). So are
   * checkpoints, by which the leader after that one would.
   */
  follow(): void {
    if (this.#timer === undefined) return
    this.#timer.cancel()
    this.#timer = undefined
    for (const abort of this.#revoking.values()) abort.abort()
    this.#leadership.abort()
    this.#leadership = new AbortController()
    this.#host.lessor().demote()
  }

  /** Something was applied: time runs for leases that it granted or told of. */
  applied(): void {
    this.#host.lessor().arm(this.#clock.now())
  }

  #schedule(): void {
    const now = this.#clock.now()
    const dueMs = Math.max(this.#host.lessor().nextExpiryMs(now), this.#refusedUntilMs)
    const wait = Math.min(Math.max(dueMs - now, LIMITS.leaseScanMinMs), LIMITS.leaseScanMaxMs)
    this.#timer = this.#clock.after(wait, () => {
      this.#scan()
      this.#checkpoint()
      this.#schedule()
    })
  }

  #checkpoint(): void {
    const { checkpoint } = this.#host
    const now = this.#clock.now()
    if (checkpoint === undefined || now < this.#checkpointMs) return
    this.#checkpointMs = now + LIMITS.leaseScanMaxMs
    const due = this.#host.lessor().dueCheckpoints(now, LIMITS.leaseCheckpointsAScan)
    if (due.length > 0) checkpoint(due, this.#leadership.signal)
  }

  #scan(): void {
    const now = this.#clock.now()
    const room = LIMITS.leaseRevokesInFlight - this.#revoking.size
    if (room <= 0 || now < this.#refusedUntilMs) return
    const expired = this.#host.lessor().expired(now, LIMITS.leaseRevokesAScan)
    const due = expired.filter((id) => !this.#revoking.has(id))
    const rest = due.splice(room)
    for (const id of due) this.#revoke(id, rest)
  }

  /** This member cannot do it now: to ask for all others would be in vain, too. */
  #refused(rest: bigint[]): void {
    rest.length = 0
    this.#refusedUntilMs = this.#clock.now() + LIMITS.leaseScanMaxMs
  }

  /** Revokes one and, when it is through, the next of the scan: so many are in flight, no more. */
  #revoke(id: bigint, rest: bigint[]): void {
    const abort = new AbortController()
    this.#revoking.set(id, abort)
    this.#host
      .revoke(id, abort.signal)
      .then(() => {
        this.expired += 1
      })
      .catch((error: unknown) => {
        // It stays expired: a later scan finds it again, or the next leader does.
        if (error instanceof MemberError) this.#refused(rest)
        this.#log.debug('failed to revoke an expired lease', { error: errorText(error) })
      })
      .finally(() => {
        this.#revoking.delete(id)
        const next = abort.signal.aborted ? undefined : rest.shift()
        if (next !== undefined) this.#revoke(next, rest)
      })
  }
}
