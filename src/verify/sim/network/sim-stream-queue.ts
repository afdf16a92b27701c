/** One direction of a simulated stream: an ordered queue with an explicit end. */
export class SimStreamQueue<Item> implements AsyncIterable<Item> {
  #items: Item[] = []
  #ended: { readonly error: unknown } | undefined
  #wake: (() => void) | undefined
  #drained: (() => void)[] = []

  get length(): number {
    return this.#items.length
  }

  push(item: Item): void {
    if (this.#ended !== undefined) return
    this.#items.push(item)
    this.#wake?.()
  }

  end(): void {
    this.fail(undefined)
  }

  /** Ends the queue, with an error unless it is undefined. Queued items are still delivered. */
  fail(error: unknown): void {
    this.#ended ??= { error }
    this.#wake?.()
  }

  /** Waits for an item or the end, and takes everything that is queued. */
  async take(): Promise<{ items: Item[]; ended: { readonly error: unknown } | undefined }> {
    while (this.#items.length === 0 && this.#ended === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
    const items = this.#items
    this.#items = []
    for (const resolve of this.#drained.splice(0)) resolve()
    return { items, ended: this.#ended }
  }

  /** Resolves when the queue is empty, or at once if it has ended. */
  async drained(): Promise<void> {
    if (this.#items.length === 0 || this.#ended !== undefined) return
    await new Promise<void>((resolve) => {
      this.#drained.push(resolve)
    })
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item> {
    for (;;) {
      const { items, ended } = await this.take()
      yield* items
      if (ended === undefined) continue
      if (ended.error !== undefined) throw ended.error
      return
    }
  }
}
