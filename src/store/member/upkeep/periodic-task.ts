import type { Clock, Timer } from '../../../base/index.ts'

/** Repeats asynchronous work, with a pause between runs that is chosen anew each time. */
export class PeriodicTask {
  readonly #clock: Clock
  readonly #pauseMs: () => number
  readonly #work: () => Promise<void>
  /** The current pause; undefined during a run. */
  #pause: { readonly ms: number; readonly timer: Timer } | undefined
  #stopped = false

  /** Begins with a pause. `work` must not reject. */
  constructor(clock: Clock, pauseMs: () => number, work: () => Promise<void>) {
    this.#clock = clock
    this.#pauseMs = pauseMs
    this.#work = work
    this.#wait()
  }

  /** Starts the current pause again if a shorter one would now be chosen. */
  hurry(): void {
    if (this.#pause === undefined || this.#pause.ms <= this.#pauseMs()) return
    this.#pause.timer.cancel()
    this.#wait()
  }

  stop(): void {
    this.#stopped = true
    this.#pause?.timer.cancel()
  }

  #wait(): void {
    if (this.#stopped) return
    const ms = this.#pauseMs()
    const timer = this.#clock.after(ms, () => {
      this.#pause = undefined
      void this.#work().finally(() => this.#wait())
    })
    this.#pause = { ms, timer }
  }
}
