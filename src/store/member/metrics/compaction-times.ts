import {
  doubling,
  DurationHistogram,
  type Clock,
  type DurationHistogramData,
} from '../../../base/index.ts'

/** The durations of compactions, as plain data. */
export interface CompactionMetrics {
  /** Each slice, during which the event loop does nothing else. */
  readonly slices: DurationHistogramData
  /** The slices that began in the key index, which is compacted before the history. */
  readonly indexSlices: DurationHistogramData
  /** Each whole compaction, from its first slice to its last. */
  readonly whole: DurationHistogramData
  /** When the last compaction finished, in Unix seconds; 0 before the first. */
  readonly lastAt: number
}

/** Records how long removing compacted history takes, in etcd's buckets. */
export class CompactionTimes {
  readonly #clock: Clock
  readonly #slices = new DurationHistogram(doubling(0.001, 13))
  readonly #indexSlices = new DurationHistogram(doubling(0.0005, 14))
  readonly #whole = new DurationHistogram(doubling(0.1, 14))
  #lastAt = 0
  #began: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Records a slice that began at `since` and ends now. `ofIndex`: it began in the key index.
   * `finished`: it completed the compaction.
   */
  note(since: number, ofIndex: boolean, finished: boolean): void {
    const now = this.#clock.now()
    this.#slices.note(now - since)
    if (ofIndex) this.#indexSlices.note(now - since)
    this.#began ??= since
    if (!finished) return
    this.#whole.note(now - this.#began)
    this.#began = undefined
    this.#lastAt = this.#clock.wallTime() / 1000
  }

  metrics(): CompactionMetrics {
    const slices = this.#slices.snapshot()
    const whole = this.#whole.snapshot()
    return { slices, indexSlices: this.#indexSlices.snapshot(), whole, lastAt: this.#lastAt }
  }
}
