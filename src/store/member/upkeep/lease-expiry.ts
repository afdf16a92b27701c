import type { Clock, Log, Timer } from '../../../base/index.ts'
import { errorText } from '../../../base/index.ts'
import type { Lessor } from '../../state/lease/index.ts'
import type { Init, LeaseCheckpoint } from '../../../proto/index.ts'
import { MemberError, type Caller } from '../api.ts'
import { LIMITS } from '../limits.ts'

/**
 * While no lease is due within `CALM_MS` and one scan covers them all, scans are `CALM_SCAN_MS`
 * apart. No TTL is shorter than that, so a new lease still expires on time.
 */
const CALM_MS = 10_000
const CALM_SCAN_MS = 1_000

export interface LeaseExpiryHost {
  lessor(): Lessor
  /** Whether clients renew their leases elsewhere for now, so that none may expire here. */
  isHeld?(): boolean
  /** See `MemberOptions.leaseGraceSeconds`. */
  readonly graceSeconds: number
  /** Proposes a revocation. An abort withdraws it if Raft does not have it yet. */
  revoke(id: bigint, signal: AbortSignal): Promise<void>
  /**
   * Proposes a checkpoint of remaining TTLs, which an abort withdraws in the same way. Undefined if
   * checkpoints are off.
   */
  readonly checkpoint:
    ((due: readonly Init<LeaseCheckpoint>[], caller: Caller) => unknown) | undefined
}

/**
 * Expires leases on the leader. Only the leader decides that a lease has expired, and it revokes
 * the lease through the log. Active between `lead` and `follow`.
 */
export class LeaseExpiry {
  /** The number of expired leases that this member revoked as leader. */
  expired = 0
  readonly #clock: Clock
  readonly #log: Log
  readonly #host: LeaseExpiryHost
  /** Revocations in flight, each with the controller that withdraws it. */
  readonly #revoking = new Map<bigint, AbortController>()
  #leading = false
  #isHeld = false
  #extendMs = 0
  /** The next scan. There is none while there are no leases. */
  #timer: Timer | undefined
  /** Aborted when this member loses leadership. */
  #leadership = new AbortController()
  /** When the next scan for checkpoints is due. */
  #checkpointMs = 0
  /** Revocations pause until this time after one was refused, for example under overload. */
  #refusedUntilMs = 0

  constructor(clock: Clock, log: Log, host: LeaseExpiryHost) {
    this.#clock = clock
    this.#log = log
    this.#host = host
  }

  get leading(): boolean {
    return this.#leading
  }

  /**
   * Starts tracking deadlines. As in etcd, every lease gets its full TTL plus `extendMs`, because
   * clients could not renew while there was no leader.
   */
  lead(extendMs: number): void {
    if (this.#leading) return
    this.#leading = true
    this.#extendMs = extendMs
    this.#isHeld = this.#host.isHeld?.() === true
    this.#host.lessor().promote(this.#clock.now(), extendMs, this.#host.graceSeconds)
    this.#schedule()
  }

  /**
   * Stops tracking deadlines, and withdraws the revocations and checkpoints that Raft does not have
   * yet. Forwarded to the next leader, a revocation would end a lease that was renewed there (etcd
   * #15247), and a checkpoint would make the leader after that one end it.
   */
  follow(): void {
    if (!this.#leading) return
    this.#leading = false
    this.#timer?.cancel()
    this.#timer = undefined
    for (const abort of this.#revoking.values()) abort.abort()
    this.#leadership.abort()
    this.#leadership = new AbortController()
    this.#host.lessor().demote()
  }

  /** Starts the timers of leases that the applied entries granted or checkpointed. */
  applied(): void {
    const wasHeld = this.#isHeld
    this.#isHeld = this.#host.isHeld?.() === true
    if (wasHeld && !this.#isHeld && this.#leading) {
      // Every lease starts anew, as after a change of leader.
      this.follow()
      this.lead(this.#extendMs)
    }
    this.#host.lessor().arm(this.#clock.now())
    this.#schedule()
  }

  #schedule(): void {
    const lessor = this.#host.lessor()
    if (!this.#leading || this.#isHeld || this.#timer !== undefined || lessor.size === 0) return
    const now = this.#clock.now()
    const dueMs = Math.max(lessor.nextExpiryMs(now), this.#refusedUntilMs)
    const isCalm = dueMs - now > CALM_MS && lessor.size <= LIMITS.leaseCheckpointsAScan
    const longestMs = isCalm ? CALM_SCAN_MS : LIMITS.leaseScanMaxMs
    const wait = Math.min(Math.max(dueMs - now, LIMITS.leaseScanMinMs), longestMs)
    this.#timer = this.#clock.after(wait, () => {
      this.#timer = undefined
      this.#scan()
      this.#checkpoint()
      this.#schedule()
    })
  }

  #checkpoint(): void {
    const { checkpoint, graceSeconds } = this.#host
    const now = this.#clock.now()
    if (checkpoint === undefined || now < this.#checkpointMs) return
    this.#checkpointMs = now + LIMITS.leaseScanMaxMs
    const due = this.#host.lessor().dueCheckpoints(now, LIMITS.leaseCheckpointsAScan, graceSeconds)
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

  /** Backs off after a refusal, since the remaining revocations would be refused too. */
  #refused(rest: bigint[]): void {
    rest.length = 0
    this.#refusedUntilMs = this.#clock.now() + LIMITS.leaseScanMaxMs
  }

  /** Revokes one lease, then the next of `rest`, which bounds the revocations in flight. */
  #revoke(id: bigint, rest: bigint[]): void {
    const abort = new AbortController()
    this.#revoking.set(id, abort)
    this.#host
      .revoke(id, abort.signal)
      .then(() => {
        this.expired += 1
      })
      .catch((error: unknown) => {
        // The lease stays expired, so a later scan or the next leader finds it again.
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
