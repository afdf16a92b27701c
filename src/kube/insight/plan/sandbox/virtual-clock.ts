import { EventQueue, type Clock, type Timer } from '../../../../base/index.ts'

/** How many timers fire between two turns of Node's event loop. */
const BREATHE_EVERY = 200

/** A clock that jumps from one timer to the next, and only while it is run. */
export class VirtualClock implements Clock {
  readonly #timers = new EventQueue<{ fire: (() => void) | undefined }>()
  readonly #startedAt: number
  readonly #signal: AbortSignal | undefined
  #now = 0

  /** `startedAt` is the first wall time. The signal makes a run reject. */
  constructor(startedAt: number, signal?: AbortSignal) {
    this.#startedAt = startedAt
    this.#signal = signal
  }

  now(): number {
    return this.#now
  }

  wallTime(): number {
    return this.#startedAt + this.#now
  }

  after(milliseconds: number, fire: () => void): Timer {
    const timer: { fire: (() => void) | undefined } = { fire }
    // Whole milliseconds, or a caller that waits out a rounding error would never advance.
    this.#timers.push(this.#now + Math.max(0, Math.ceil(milliseconds)), timer)
    return { cancel: () => void (timer.fire = undefined) }
  }

  defer(fire: () => void): void {
    this.after(0, fire)
  }

  /** Fires timers until `isDone`, which is asked whenever no promise can go on. */
  async runUntil(isDone: () => boolean): Promise<void> {
    for (let count = 1; ; count++) {
      const yields = count % BREATHE_EVERY === 0 || this.#timers.nextTime() === undefined
      // Node runs all microtasks before the next tick.
      await new Promise((resolve) => (yields ? setImmediate(resolve) : process.nextTick(resolve)))
      this.#signal?.throwIfAborted()
      if (isDone()) return
      const at = this.#timers.nextTime() ?? this.#now
      const fire = this.#timers.pop()?.fire
      if (fire === undefined) continue
      this.#now = at
      fire()
    }
  }

  /** Fires timers until `work` settles. */
  async run<Value>(work: Promise<Value>): Promise<Value> {
    let isSettled = false
    const settle = (): void => void (isSettled = true)
    work.then(settle, settle)
    await this.runUntil(() => isSettled)
    return work
  }
}
