import type { Clock } from './clock.ts'
import { Fifo } from './collections/fifo.ts'

/** Of the time that others took in the last round of the event loop. */
const SHARE = 1 / 3
/** A put needs about six rounds, and waits for a slice of long work in each. */
const SLICE_MS_MIN = 0.25
const SLICE_MS_MAX = 2

/**
 * Work that takes long goes in slices, one each round of the event loop, however many callers want
 * some done: they take turns. A slice is short, so that others hardly notice; where they keep the
 * loop busy it is a share of what they take, so that long work gets on as well.
 */
export class Turns {
  readonly #clock: Pick<Clock, 'defer' | 'now'>
  readonly #waiting = new Fifo<(end: number) => void>()
  #due = false

  constructor(clock: Pick<Clock, 'defer' | 'now'>) {
    this.#clock = clock
  }

  /** Resolves when it is the caller's turn, with the time until which he may go on. */
  next(): Promise<number> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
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
      this.#waiting.shift()?.(now + Math.min(Math.max(share, SLICE_MS_MIN), SLICE_MS_MAX))
      if (this.#waiting.length > 0) this.#schedule()
    })
  }
}
