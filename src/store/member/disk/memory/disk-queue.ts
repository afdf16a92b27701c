import type { Clock } from '../../../../base/index.ts'

interface SimulatedDiskOperation {
  readonly milliseconds: number
  /** The work. An exception rejects the promise. */
  readonly act: () => void
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/** A queue of timed disk operations, which run one at a time in order. */
export class DiskQueue {
  readonly #clock: Clock
  /** The time before which no operation completes. */
  readonly #heldUntil: () => number
  #waiting: SimulatedDiskOperation[] = []
  #idle: (() => void)[] = []

  constructor(clock: Clock, heldUntil: () => number) {
    this.#clock = clock
    this.#heldUntil = heldUntil
  }

  /** Runs `act` `milliseconds` after all earlier operations have completed. */
  push(milliseconds: number, act: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ milliseconds, act, resolve, reject })
      if (this.#waiting.length === 1) this.#next()
    })
  }

  /** Resolves once the queue is empty. */
  drained(): Promise<void> {
    if (this.#waiting.length === 0) return Promise.resolve()
    return new Promise((resolve) => this.#idle.push(resolve))
  }

  /** The number of pending operations, including the current one. */
  get length(): number {
    return this.#waiting.length
  }

  /** Simulates a crash: the first `done` operations still take effect, and no promise settles. */
  crash(done: number): void {
    const waiting = this.#waiting
    this.#waiting = []
    this.#idle = []
    for (const { act } of waiting.slice(0, done)) {
      try {
        act()
      } catch {
        // The operation failed, and its caller no longer exists.
      }
    }
  }

  #next(): void {
    const current = this.#waiting[0]
    if (current === undefined) {
      for (const resolve of this.#idle.splice(0)) resolve()
      return
    }
    const held = this.#heldUntil() - this.#clock.now()
    this.#clock.after(Math.max(current.milliseconds, held), () => {
      // A crash has dropped this operation.
      if (this.#waiting[0] !== current) return
      this.#waiting.shift()
      try {
        current.act()
        current.resolve()
      } catch (error) {
        current.reject(error)
      }
      this.#next()
    })
  }
}
