import type { Clock } from '../../base/index.ts'
import { doubling, Durations, type DurationFigures } from './durations.ts'

/** What compactions have cost, as plain data. */
export interface CompactionFigures {
  /** Of one slice, in which nothing else is done. */
  readonly slices: DurationFigures
  /** Of those slices that began with the key index, which comes before history. */
  readonly indexSlices: DurationFigures
  /** Of a whole one, from its first slice to its last. */
  readonly whole: DurationFigures
  /** When the last one was done, in seconds of the wall clock; 0 before the first. */
  readonly lastAt: number
}

/** Notes how long the removal of compacted history takes, in etcd's buckets. */
export class CompactionTimes {
  readonly #clock: Clock
  readonly #slices = new Durations(doubling(0.001, 13))
  readonly #indexSlices = new Durations(doubling(0.0005, 14))
  readonly #whole = new Durations(doubling(0.1, 14))
  #lastAt = 0
  #began: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * A slice that began at `since`, perhaps with the key index, is over, and the compaction with it
   * if it has `finished`.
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

  figures(): CompactionFigures {
    const slices = this.#slices.figures()
    const whole = this.#whole.figures()
    return { slices, indexSlices: this.#indexSlices.figures(), whole, lastAt: this.#lastAt }
  }
}
