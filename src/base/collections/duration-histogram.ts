/** A histogram of durations, as plain data. */
export interface DurationHistogramData {
  /** Upper bounds of the buckets in seconds, rising. */
  readonly bounds: readonly number[]
  /** Per bucket, not cumulative. The last count is for values above all bounds. */
  readonly counts: readonly number[]
  readonly sumSeconds: number
}

/** A histogram of durations. Recording a value allocates nothing. */
export class DurationHistogram {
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

  snapshot(): DurationHistogramData {
    return { bounds: this.#bounds, counts: [...this.#counts], sumSeconds: this.#sumSeconds }
  }
}

/** Bounds that double, from `first` seconds on. */
export function doubling(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => first * 2 ** at)
}
