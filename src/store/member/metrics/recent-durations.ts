/** The most durations that are kept. */
const KEPT = 256

/** The latest durations of something, and when each ended. Recording one allocates nothing. */
export class RecentDurations {
  readonly #endedAt = new Float64Array(KEPT).fill(-Infinity)
  readonly #ms = new Float64Array(KEPT)
  #next = 0

  note(now: number, ms: number): void {
    this.#endedAt[this.#next] = now
    this.#ms[this.#next] = ms
    this.#next = (this.#next + 1) % KEPT
  }

  /** Those that ended at `time` or later, the shortest first. */
  since(time: number): Float64Array {
    return this.#ms.filter((_, at) => (this.#endedAt[at] ?? -Infinity) >= time).sort()
  }
}
