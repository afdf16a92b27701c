import { deferred } from '../../../../base/index.ts'

/** Does all that there is to do. Where it has to wait it answers for what, and is called again. */
type Work = () => Promise<void> | undefined

/**
 * Has work done at once whenever something happens. A loop that awaits would leave promises behind
 * for each of thousands of watchers at each change, which the collector has to move.
 */
export class Waker {
  readonly #over = deferred<void>()
  /** Undefined before it runs, while it is under way, and once it has failed. */
  #idle: Work | undefined
  #isEnded = false

  /** Resolves after `end`, once no work is under way. Rejects when the work fails. */
  run(work: Work): Promise<void> {
    this.#do(work)
    return this.#over.promise
  }

  /** Never throws: one who fails must not keep the others from being woken. */
  wake(): void {
    if (this.#idle !== undefined) this.#do(this.#idle)
  }

  end(): void {
    this.#isEnded = true
    this.wake()
  }

  #do(work: Work): void {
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
