/**
 * One run of a simulated process, from start to crash. Its timers and incoming packets wait while
 * it is paused, and are dropped when it ends.
 */
export class SimProcessRun {
  readonly name: string
  #alive = true
  #paused = false
  #waiting: (() => void)[] = []

  constructor(name: string) {
    this.name = name
  }

  get alive(): boolean {
    return this.#alive
  }

  get paused(): boolean {
    return this.#paused
  }

  /** Runs `fire` now, or after a pause ends, or never if the process has ended. */
  run(fire: () => void): void {
    if (!this.#alive) return
    if (this.#paused) this.#waiting.push(fire)
    else fire()
  }

  end(): void {
    this.#alive = false
    this.#waiting = []
  }

  pause(): void {
    this.#paused = true
  }

  /** Ends a pause. Returns the callbacks that became due, in order, for the caller to run. */
  resume(): readonly (() => void)[] {
    const waiting = this.#waiting
    this.#paused = false
    this.#waiting = []
    return waiting
  }
}
