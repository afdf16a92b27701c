/** Requests are never refused while fewer than this are pending. */
const FEW = 100
/**
 * Below `CROWD` pending requests, none is refused during a stall, or until the oldest has waited
 * `CROWD_PATIENCE` times the target. When each round is slow, larger batches raise throughput.
 */
const CROWD = 1000
const CROWD_PATIENCE = 2

/**
 * Detects that requests arrive faster than they are applied. Without a limit the queue would grow
 * until every request times out, so a request that would wait too long is refused at once. During a
 * stall, such as an election, and shortly after it, twice as many may wait: that backlog does not
 * indicate overload.
 */
export class Congestion {
  readonly #waitMs: number
  /** Requests settled since `#since`, and in the window before that. */
  #settled = 0
  #settledBefore = 0
  #since = 0
  /** The value of `#settled` at the last check, and when it last changed. */
  #seen = 0
  #movedAt = 0
  #stalledAt = -Infinity

  /** `waitMs` is the target for the longest wait. */
  constructor(waitMs: number) {
    this.#waitMs = waitMs
  }

  /** A request was applied. */
  settled(): void {
    this.#settled += 1
  }

  /** Whether a new request would wait too long. `oldest` is when the oldest pending one arrived. */
  refuses(now: number, pending: number, oldest: number): boolean {
    this.#look(now)
    const waited = now - oldest
    if (pending < FEW || waited <= this.#waitMs) return false
    const stalled = now - this.#stalledAt < this.#waitMs
    if (pending < CROWD && (stalled || waited <= CROWD_PATIENCE * this.#waitMs)) return false
    // One old request may simply be lost, so also compare the queue with recent throughput.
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
    // A window that contains a stall says little about throughput.
    if (!stood) this.#settledBefore = (this.#settled * this.#waitMs) / passed
    this.#since = now
    this.#settled = 0
    this.#seen = 0
  }
}
