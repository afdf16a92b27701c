/** A histogram of durations, as plain data. */
export interface DurationFigures {
  /** Upper bounds of the buckets in seconds, rising. */
  readonly bounds: readonly number[]
  /** Per bucket, not cumulative. The last count is for values above all bounds. */
  readonly counts: readonly number[]
  readonly sumSeconds: number
}

/** etcd's buckets for disk operations: 1 ms, doubling up to 8.192 s. */
export const DISK_BUCKETS = doubling(0.001, 14)
/** etcd's buckets for a round trip to a peer: 0.1 ms, doubling up to 3.2768 s. */
export const ROUND_TRIP_BUCKETS = doubling(0.0001, 16)

/** etcd's buckets for a snapshot between members: 100 ms, doubling up to 51.2 s. */
export const SNAPSHOT_BUCKETS = doubling(0.1, 10)
/** etcd's buckets for applying an entry: 0.1 ms, doubling up to 52.4288 s. */
export const APPLY_BUCKETS = doubling(0.0001, 20)
/** etcd's buckets for the TTL of a lease: 1 s, doubling up to 97 days. */
export const TTL_BUCKETS = doubling(1, 24)

/** A histogram of durations. Recording a value allocates nothing. */
export class Durations {
  readonly #bounds: readonly number[]
  readonly #counts: number[]
  #sumSeconds = 0

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds
    this.#counts = Array.from({ length: bounds.length + 1 }, () => 0)
  }

  /** Records one duration. Upper bounds are inclusive, as with Prometheus' `le`. */
  note(milliseconds: number): void {
    const seconds = milliseconds / 1000
    let at = 0
    while (seconds > (this.#bounds[at] ?? Infinity)) at += 1
    this.#counts[at] = (this.#counts[at] ?? 0) + 1
    this.#sumSeconds += seconds
  }

  figures(): DurationFigures {
    return { bounds: this.#bounds, counts: [...this.#counts], sumSeconds: this.#sumSeconds }
  }
}

/** Bounds that double, from `first` seconds on. */
export function doubling(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => first * 2 ** at)
}
