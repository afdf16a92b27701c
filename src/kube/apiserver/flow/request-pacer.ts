import { Fifo, type Clock } from '../../../base/index.ts'

/**
 * Once the requests of one event loop turn have taken this long, the rest wait for the next. With
 * 5 ms the store got such small batches that a burst of writes took a tenth more CPU time.
 */
const SLICE_MS = 25
/** The most requests that start in one turn. Their calls to the store share a system call. */
const BATCH_MAX = 96

/**
 * Spreads the starts of requests over event loop turns. A burst would otherwise run as one chain of
 * promises, and hold back the timers and store responses that a Lease renewal needs.
 */
export class RequestPacer {
  readonly #clock: Pick<Clock, 'defer' | 'now'>
  readonly #waiting = new Fifo<() => void>()
  /** The deferred calls that have not run yet. */
  #slots = 0
  #sliceEnd: number | undefined

  constructor(clock: Pick<Clock, 'defer' | 'now'>) {
    this.#clock = clock
  }

  /** Resolves when the caller may start. Callers start in the order of their calls. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
      // A slot that is added during a slice runs in the next turn, so it waits for `#runSlot`.
      if (this.#sliceEnd === undefined) this.#addSlots()
    })
  }

  /** One deferred call per request, because each request's promises settle before the next call. */
  #addSlots(): void {
    for (; this.#slots < Math.min(this.#waiting.length, BATCH_MAX); this.#slots++) {
      this.#clock.defer(() => this.#runSlot())
    }
  }

  #runSlot(): void {
    const now = this.#clock.now()
    this.#sliceEnd ??= now + SLICE_MS
    if (now < this.#sliceEnd) this.#waiting.shift()?.()
    if (--this.#slots > 0) return
    this.#sliceEnd = undefined
    this.#addSlots()
  }
}
