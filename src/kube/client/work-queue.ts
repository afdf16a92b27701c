import { errorText, type Clock, type Log, type Timer } from '../../base/index.ts'

const RETRY_FIRST_MS = 200
const RETRY_MAX_MS = 60_000

/** The dependencies of a work queue. No work starts after the signal aborts. */
export interface QueueWorld {
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/**
 * Processes keys one at a time. A key that is added while it waits is processed once. A failed key
 * is retried with exponential backoff, so `work` must act on the current state, not on an event.
 */
export class WorkQueue {
  readonly #work: (key: string) => Promise<void>
  readonly #world: QueueWorld
  readonly #waiting = new Set<string>()
  readonly #failures = new Map<string, { readonly count: number; readonly retry: Timer }>()
  #isBusy = false

  constructor(work: (key: string) => Promise<void>, world: QueueWorld) {
    this.#work = work
    this.#world = world
  }

  add(key: string): void {
    this.#waiting.add(key)
    if (!this.#isBusy) void this.#run()
  }

  async #run(): Promise<void> {
    this.#isBusy = true
    const { clock, log, signal } = this.#world
    for (const key of this.#waiting) {
      // Another leader may be doing this work by now.
      if (signal.aborted) return
      this.#waiting.delete(key)
      const failed = this.#failures.get(key)
      // A key has at most one pending retry, however often it is added.
      failed?.retry.cancel()
      try {
        await this.#work(key)
        this.#failures.delete(key)
      } catch (error) {
        const count = (failed?.count ?? 0) + 1
        log.debug('reconciling failed; retrying', { key, error: errorText(error) })
        const waitMs = Math.min(RETRY_FIRST_MS * 2 ** (count - 1), RETRY_MAX_MS)
        this.#failures.set(key, { count, retry: clock.after(waitMs, () => this.add(key)) })
      }
    }
    this.#isBusy = false
  }
}
