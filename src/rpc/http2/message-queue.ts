/** Consumed slots kept before the array is compacted, to avoid a shift per message. */
const SPENT_MAX = 256

interface QueuedRpcMessage {
  readonly message: unknown
  readonly bytes: number
}

/** The messages of one streaming call, in the order they came, for one reader. */
export class MessageQueue implements AsyncIterableIterator<unknown, void, void> {
  readonly #taken: (bytes: number) => void
  #items: QueuedRpcMessage[] = []
  #bytes = 0
  #first = 0
  #ended = false
  #failure: Error | undefined
  #waiter: PromiseWithResolvers<IteratorResult<unknown, void>> | undefined

  /** `taken` receives the size of each message that is consumed or dropped. */
  constructor(taken: (bytes: number) => void) {
    this.#taken = taken
  }

  /** Bytes of the messages that wait. */
  get bytes(): number {
    return this.#bytes
  }

  push(message: unknown, bytes: number): void {
    if (this.#ended) return this.#taken(bytes)
    const waiter = this.#waiter
    if (waiter === undefined) {
      this.#items.push({ message, bytes })
      this.#bytes += bytes
      return
    }
    this.#waiter = undefined
    this.#taken(bytes)
    waiter.resolve({ done: false, value: message })
  }

  /** Ends the queue, with an error if `failure` is given. Queued messages are delivered first. */
  end(failure?: Error): void {
    if (this.#ended) return
    this.#ended = true
    this.#failure = failure
    const waiter = this.#waiter
    this.#waiter = undefined
    if (failure === undefined) waiter?.resolve({ done: true, value: undefined })
    else waiter?.reject(failure)
  }

  /** Drops the queued messages. */
  clear(): void {
    const bytes = this.#bytes
    this.#items = []
    this.#bytes = 0
    this.#first = 0
    if (bytes > 0) this.#taken(bytes)
  }

  next(): Promise<IteratorResult<unknown, void>> {
    const item = this.#items[this.#first]
    if (item !== undefined) {
      this.#first += 1
      if (this.#first === this.#items.length || this.#first > SPENT_MAX) {
        this.#items = this.#items.slice(this.#first)
        this.#first = 0
      }
      this.#bytes -= item.bytes
      this.#taken(item.bytes)
      return Promise.resolve({ done: false, value: item.message })
    }
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (this.#ended) return Promise.resolve({ done: true, value: undefined })
    this.#waiter ??= Promise.withResolvers()
    return this.#waiter.promise
  }

  return(): Promise<IteratorResult<unknown, void>> {
    this.end()
    this.clear()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}
