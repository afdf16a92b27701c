import type { Clock } from './clock.ts'
import {
  FairQueue,
  MILLISECOND_COST,
  UNKNOWN_CLIENT,
  type ClientPath,
} from './collections/fair-queue.ts'

/** A slice's length, as a fraction of the time that other work took in the last event loop turn. */
const SHARE = 1 / 3
/** A put needs about six event loop turns and waits for one slice in each. */
const SLICE_MS_MIN = 0.25
const SLICE_MS_MAX = 2

/**
 * Schedules long-running work in slices, one per event loop turn, fairly among the clients.
 * Slices are short to keep latency low. They grow when the loop is busy, so that long work still
 * progresses.
 */
export class TimeSlicer {
  readonly #clock: Pick<Clock, 'defer' | 'now'>
  readonly #waiting = new FairQueue<{ readonly cost: number; start(end: number): void }>()
  #due = false

  constructor(clock: Pick<Clock, 'defer' | 'now'>) {
    this.#clock = clock
  }

  /** Resolves at the caller's turn, with the time at which its slice ends. */
  next(client: ClientPath = UNKNOWN_CLIENT): Promise<number> {
    return new Promise((start) => {
      this.#waiting.push(client, { cost: SLICE_MS_MIN * MILLISECOND_COST, start })
      this.#schedule()
    })
  }

  #schedule(): void {
    if (this.#due) return
    this.#due = true
    const since = this.#clock.now()
    this.#clock.defer(() => {
      this.#due = false
      const now = this.#clock.now()
      const share = (now - since) * SHARE
      this.#waiting.shift()?.start(now + Math.min(Math.max(share, SLICE_MS_MIN), SLICE_MS_MAX))
      if (this.#waiting.length > 0) this.#schedule()
    })
  }
}
