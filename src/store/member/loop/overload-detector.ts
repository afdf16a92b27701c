/** Requests are never refused while fewer than this are pending. */
export const CROWD = 1000
/** A queue is saturated while each request waits this long, and stalled after so long a pause. */
const SLOW_MS = 1000
/** The throughput of a saturated queue is measured over this time. */
const WINDOW_MS = 2000
/** The share of the request timeout that the queue may fill. The rest covers a wrong estimate. */
const USABLE = 0.9

/**
 * Detects that a new request would time out behind those before it. Under lasting overload the
 * queue would otherwise grow until all requests do, as in etcd. A burst or a stall, such as an
 * election, says nothing about throughput, and causes no refusal.
 */
export class OverloadDetector {
  readonly #timeoutMs: number
  /** How many requests can be applied in time. Infinite unless the queue is saturated. */
  #capacity = Infinity
  /** The requests applied since `#since`. The queue was saturated for all of that time. */
  #applied = 0
  #since = 0
  #movedAt = -Infinity

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /** Whether `applied` needs to be told. A short queue thus costs no reading of the clock. */
  static concerns(pending: number): boolean {
    return pending >= CROWD / 2
  }

  /** A request that arrived at `arrivedAt` was applied. */
  applied(now: number, arrivedAt: number): void {
    const isSaturated = now - arrivedAt >= SLOW_MS && !this.#isStalled(now)
    this.#movedAt = now
    this.#applied += 1
    const passed = now - this.#since
    if (isSaturated && passed < WINDOW_MS) return
    this.#capacity = isSaturated ? (this.#applied / passed) * this.#timeoutMs * USABLE : Infinity
    this.#since = now
    this.#applied = 0
  }

  refuses(now: number, pending: number): boolean {
    return pending >= Math.max(CROWD, this.#capacity) && !this.#isStalled(now)
  }

  #isStalled(now: number): boolean {
    return now - this.#movedAt > SLOW_MS
  }
}
