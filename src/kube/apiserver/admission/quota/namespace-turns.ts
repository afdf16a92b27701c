import { deferred, type Clock } from '../../../../base/index.ts'
import { ApiError } from '../../api-error.ts'

/** While the store is down, each write in a queue fails slowly. Those behind it give up. */
const WAIT_MS_MAX = 30_000

/**
 * Lets the charges of one namespace run one at a time, so that only other servers compete for its
 * quotas. Flow control bounds how many can wait.
 */
export class NamespaceTurns {
  readonly #clock: Clock
  /** Resolves when the last write in a namespace's queue has ended. */
  readonly #tails = new Map<string, Promise<void>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Runs `work` after the namespace's earlier work. Rejects with `ApiError` if that is late. */
  async run<Result>(namespace: string, work: () => Promise<Result>): Promise<Result> {
    const deadline = this.#clock.now() + WAIT_MS_MAX
    const earlier = this.#tails.get(namespace)
    const { promise, resolve } = deferred<void>()
    this.#tails.set(namespace, promise)
    try {
      await earlier
      if (this.#clock.now() <= deadline) return await work()
      const message = 'Internal error occurred: resource quota evaluation timed out'
      throw new ApiError('InternalError', message)
    } finally {
      if (this.#tails.get(namespace) === promise) this.#tails.delete(namespace)
      resolve()
    }
  }
}
