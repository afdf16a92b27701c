/** Does all pending work. If it must wait, it returns a promise and is called again after that. */
type WatcherWakeupTask = () => Promise<void> | undefined

/**
 * Runs work synchronously on each wake-up. An `await` loop would allocate promises per change for
 * each of thousands of watchers, which burdens the garbage collector.
 */
export class WatcherWakeupRunner {
  readonly #over = Promise.withResolvers<void>()
  /** The work while it is idle; undefined before `run`, while it runs, and after a failure. */
  #idle: WatcherWakeupTask | undefined
  #isEnded = false

  /** Resolves after `end`, once no work is under way. Rejects when the work fails. */
  run(work: WatcherWakeupTask): Promise<void> {
    this.#do(work)
    return this.#over.promise
  }

  /** Never throws, so that one failing watcher cannot keep the others from being woken. */
  wake(): void {
    if (this.#idle !== undefined) this.#do(this.#idle)
  }

  end(): void {
    this.#isEnded = true
    this.wake()
  }

  #do(work: WatcherWakeupTask): void {
    this.#idle = undefined
    try {
      const waiting = this.#isEnded ? undefined : work()
      if (waiting !== undefined) waiting.then(() => this.#do(work), this.#over.reject)
      else if (this.#isEnded) this.#over.resolve()
      else this.#idle = work
    } catch (error) {
      this.#over.reject(error)
    }
  }
}
