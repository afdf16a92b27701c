import { isDeepStrictEqual } from 'node:util'
import { aborted } from '../../base/index.ts'

/** Settings that may change while a process runs. */
export class LiveValue<Value> {
  readonly #listeners = new Set<() => void>()
  #value: Value

  constructor(value: Value) {
    this.#value = value
  }

  get value(): Value {
    return this.#value
  }

  set(value: Value): void {
    this.#value = value
    for (const listener of this.#listeners) listener()
  }

  /**
   * Calls `run` now, and again whenever the part that `pick` returns has changed. The signal of a
   * run aborts then, and the next one waits for its end. Resolves when `signal` has ended the last
   * run.
   */
  async follow(
    pick: (value: Value) => unknown,
    signal: AbortSignal,
    run: (value: Value, signal: AbortSignal) => Promise<unknown>,
  ): Promise<void> {
    while (!signal.aborted) {
      const value = this.#value
      const outdated = new AbortController()
      const end = (): void => outdated.abort()
      const check = (): void => {
        if (!isDeepStrictEqual(pick(this.#value), pick(value))) end()
      }
      this.#listeners.add(check)
      signal.addEventListener('abort', end)
      try {
        await run(value, outdated.signal)
        await aborted(outdated.signal).catch(() => undefined)
      } finally {
        this.#listeners.delete(check)
        signal.removeEventListener('abort', end)
      }
    }
  }
}
