/** The work under one key. `last` resolves when the newest has ended, and never rejects. */
interface KeyedLockQueue {
  readonly length: number
  readonly last: Promise<void>
}

/** Makes work that shares a key take turns, in the order of the calls. */
export class KeyedLock {
  readonly #queues = new Map<string, KeyedLockQueue>()

  /** How many calls hold the key, or wait for it. */
  pending(key: string): number {
    return this.#queues.get(key)?.length ?? 0
  }

  /** Runs `work` after all earlier work on any of the keys. Taking all at once cannot deadlock. */
  async hold<Result>(keys: readonly string[], work: () => Promise<Result>): Promise<Result> {
    const earlier = keys.flatMap((key) => this.#queues.get(key)?.last ?? [])
    const { promise: last, resolve } = Promise.withResolvers<void>()
    for (const key of keys) this.#queues.set(key, { length: this.pending(key) + 1, last })
    try {
      await Promise.all(earlier)
      return await work()
    } finally {
      for (const key of keys) {
        const queue = this.#queues.get(key)
        if (queue === undefined || queue.length === 1) this.#queues.delete(key)
        else this.#queues.set(key, { ...queue, length: queue.length - 1 })
      }
      resolve()
    }
  }
}
