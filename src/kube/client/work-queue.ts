import { errorText, type Clock, type Log, type Timer } from '../../base/index.ts'

const RETRY_FIRST_MS = 200
const RETRY_MAX_MS = 60_000

/** What a queue stands on; nothing more is done once the signal has aborted. */
export interface QueueWorld {
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
}

/**
 * Keys that need work, each once however often it is asked for, one after another. Work that fails
 * is done again, later each time: it must begin from what is there, not from what happened.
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
      // Somebody else may be at this work by now.
      if (signal.aborted) return
      this.#waiting.delete(key)
      const failed = this.#failures.get(key)
      // Whoever asks meanwhile does not add to the retries: one is due at most.
      failed?.retry.cancel()
      try {
        await this.#work(key)
        this.#failures.delete(key)
      } catch (error) {
        const count = (failed?.count ?? 0) + 1
        log.debug('an object is tried again', { key, error: errorText(error) })
        const waitMs = Math.min(RETRY_FIRST_MS * 2 ** (count - 1), RETRY_MAX_MS)
        this.#failures.set(key, { count, retry: clock.after(waitMs, () => this.add(key)) })
      }
    }
    this.#isBusy = false
  }
}
