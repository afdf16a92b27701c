import { RpcError } from '../../../../src/rpc/index.ts'

/** Histogram buckets per doubling of latency, which sets the precision of quantiles. */
const BUCKETS_A_DOUBLING = 16
/** The upper bound of the first bucket. */
const SHORTEST_MS = 0.05
const BUCKETS = 24 * BUCKETS_A_DOUBLING

/** Latencies and errors of calls, in constant memory. */
export class CallTally {
  answered = 0
  longestMs = 0
  /** Counts by status and message. */
  readonly errors = new Map<string, number>()
  readonly #buckets = new Uint32Array(BUCKETS)

  ok(tookMs: number): void {
    this.answered += 1
    this.longestMs = Math.max(this.longestMs, tookMs)
    const bucket = Math.ceil(Math.log2(tookMs / SHORTEST_MS) * BUCKETS_A_DOUBLING)
    const at = Math.min(Math.max(bucket, 0), BUCKETS - 1)
    this.#buckets[at] = (this.#buckets[at] ?? 0) + 1
  }

  failed(error: unknown): void {
    const text = error instanceof RpcError ? `${error.code}: ${error.message}` : String(error)
    this.errors.set(text, (this.errors.get(text) ?? 0) + 1)
  }

  /** A latency quantile of the answered calls, or NaN if there are none. */
  quantileMs(share: number): number {
    let left = Math.ceil(this.answered * share)
    for (const [at, count] of this.#buckets.entries()) {
      left -= count
      if (count > 0 && left <= 0) return SHORTEST_MS * 2 ** (at / BUCKETS_A_DOUBLING)
    }
    return Number.NaN
  }
}
