/** With so few requests waiting, none is refused, however slow all is. */
const FEW = 100
/**
 * Nor with so few while nothing moves, or before one has waited for some times as long as it
 * should: where each round takes long, the more go together the more is done.
 */
const CROWD = 1000
const CROWD_PATIENCE = 2

/**
 * Finds out whether requests come faster than they are applied. Then each would wait longer than
 * the one before, until none is answered within its time and all work is in vain: who would have to
 * wait for too long is better told so at once. While nothing moves, as when a leader is missing,
 * and for a while after it, twice as many may wait: they are no sign of too much.
 */
export class Congestion {
  readonly #waitMs: number
  /** Requests that were settled since `#since`, and in as long before that. */
  #settled = 0
  #settledBefore = 0
  #since = 0
  /** What was settled at the last look, and when that had last changed. */
  #seen = 0
  #movedAt = 0
  #stalledAt = -Infinity

  /** Requests shall wait for about `waitMs` at most. */
  constructor(waitMs: number) {
    this.#waitMs = waitMs
  }

  /** A request was applied. */
  settled(): void {
    this.#settled += 1
  }

  /** Whether another would wait too long, behind `pending` of which the oldest came at `oldest`. */
  refuses(now: number, pending: number, oldest: number): boolean {
    this.#look(now)
    const waited = now - oldest
    if (pending < FEW || waited <= this.#waitMs) return false
    const stalled = now - this.#stalledAt < this.#waitMs
    if (pending < CROWD && (stalled || waited <= CROWD_PATIENCE * this.#waitMs)) return false
    // One that waits for long may have been lost on its way, while all others are done at once.
    return pending > (stalled ? 2 : 1) * Math.max(this.#settled, this.#settledBefore)
  }

  #look(now: number): void {
    const stood = now - this.#movedAt > this.#waitMs / 2
    if (this.#settled === this.#seen) {
      if (stood) this.#stalledAt = now
      return
    }
    this.#movedAt = now
    const passed = now - this.#since
    if (!stood && passed < this.#waitMs) {
      this.#seen = this.#settled
      return
    }
    // How much was done in a time in which nothing moved for long says little.
    if (!stood) this.#settledBefore = (this.#settled * this.#waitMs) / passed
    this.#since = now
    this.#settled = 0
    this.#seen = 0
  }
}
