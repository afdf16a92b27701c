import { setMaxListeners } from 'node:events'
import { nap, type Clock } from '../../base/index.ts'

/** The end of a client, which its namespaces share. An orderly end first lets recipes clean up. */
export class ClientLifetime {
  readonly #ending = new AbortController()
  readonly #closing = new AbortController()
  /** The running recipes that have something in the store. */
  readonly #recipes = new Set<Promise<unknown>>()

  constructor() {
    // Every call that waits for a retry adds a listener.
    setMaxListeners(0, this.closing)
  }

  /** Aborts when recipes are to stop. Their calls work until `closing` aborts. */
  get ending(): AbortSignal {
    return this.#ending.signal
  }

  get closing(): AbortSignal {
    return this.#closing.signal
  }

  /** Aborts with any of the signals, or with `ending`. */
  until(...signals: readonly (AbortSignal | undefined)[]): AbortSignal {
    const any = AbortSignal.any([this.ending, ...signals.filter((each) => each !== undefined)])
    setMaxListeners(0, any)
    return any
  }

  /** Makes `stopRecipes` wait for a recipe. */
  async track<Result>(recipe: Promise<Result>): Promise<Result> {
    this.#recipes.add(recipe)
    try {
      return await recipe
    } finally {
      this.#recipes.delete(recipe)
    }
  }

  /** Tells the recipes to stop, and resolves when they have, or after `limitMs`. */
  async stopRecipes(clock: Clock, limitMs: number): Promise<void> {
    this.#ending.abort()
    if (this.#recipes.size === 0) return
    const stopped = Promise.allSettled(this.#recipes)
    await nap(clock, limitMs, this.closing, (wake) => void stopped.then(wake))
  }

  close(): void {
    this.#closing.abort()
    this.#ending.abort()
  }
}
