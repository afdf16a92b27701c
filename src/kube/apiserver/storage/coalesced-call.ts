import type { Clock } from '../../../base/index.ts'

/** How long a call may delay the next one. It may hang, as on a member that was cut off. */
const DELAY_MS_MAX = 50

/** A call whose result is shared by all who asked for it before it began. */
export class CoalescedCall<Result> {
  readonly #clock: Clock
  readonly #call: () => Promise<Result>
  /** The latest call, until it settles. */
  #inFlight: Promise<Result> | undefined
  #next: Promise<Result> | undefined
  /** One function for each unanswered call, which answers its callers. The oldest is first. */
  readonly #waiting = new Set<(result: Result) => void>()

  constructor(clock: Clock, call: () => Promise<Result>) {
    this.#clock = clock
    this.#call = call
  }

  /** The result of a call that begins after now. One that is in flight could be outdated. */
  next(): Promise<Result> {
    return (this.#next ??= this.#callSoon())
  }

  async #callSoon(): Promise<Result> {
    if (this.#inFlight !== undefined) await this.#waitBriefly(this.#inFlight)
    // The other callers of this turn of the event loop join it too.
    await new Promise<void>((go) => this.#clock.defer(go))
    this.#next = undefined
    const call = (this.#inFlight = this.#call())
    // A later call began after these callers asked, so its result serves them if their own hangs.
    const { promise, resolve, reject } = Promise.withResolvers<Result>()
    this.#waiting.add(resolve)
    try {
      call.then((result) => this.#answerUpTo(resolve, result), reject)
      return await promise
    } finally {
      this.#waiting.delete(resolve)
      if (this.#inFlight === call) this.#inFlight = undefined
    }
  }

  #answerUpTo(last: (result: Result) => void, result: Result): void {
    if (!this.#waiting.has(last)) return
    for (const resolve of this.#waiting) {
      resolve(result)
      if (resolve === last) return
    }
  }

  #waitBriefly(call: Promise<Result>): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.after(DELAY_MS_MAX, resolve)
      const onSettled = (): void => {
        timer.cancel()
        resolve()
      }
      call.then(onSettled, onSettled)
    })
  }
}
