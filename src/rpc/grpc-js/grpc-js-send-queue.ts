import { asBuffer } from './bytes.ts'

/** What the queue needs of the library's streams. */
export interface GrpcJsWritable {
  write(bytes: Buffer, taken: () => void): unknown
}

/** gRPC's message prefix. Counting it bounds a queue of empty messages too. */
const prefixBytes = 5

/**
 * Counts the bytes written to one stream until the socket takes them. Exceeding the limit signals
 * backpressure and drops nothing.
 */
export class GrpcJsSendQueue {
  readonly #writer: GrpcJsWritable
  readonly #bytesMax: number
  #queued = 0
  #closed = false
  #waiters: (() => void)[] = []

  constructor(writer: GrpcJsWritable, bytesMax: number) {
    this.#writer = writer
    this.#bytesMax = bytesMax
  }

  get queuedBytes(): number {
    return this.#queued
  }

  /**
   * Returns false when the queue is over its limit. A closed queue drops the message and returns
   * false.
   */
  send(message: Uint8Array): boolean {
    if (this.#closed) return false
    const bytes = message.length + prefixBytes
    this.#queued += bytes
    this.#writer.write(asBuffer(message), () => this.#taken(bytes))
    return this.#queued <= this.#bytesMax
  }

  /** Resolves once a full queue is down to half its limit, or is closed. */
  drained(): Promise<void> {
    if (this.#closed || this.#queued <= this.#bytesMax) return Promise.resolve()
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  /** Refuses further messages. Queued ones are still sent. */
  close(): void {
    this.#closed = true
    this.#wake()
  }

  #taken(bytes: number): void {
    this.#queued -= bytes
    if (this.#queued <= this.#bytesMax / 2) this.#wake()
  }

  #wake(): void {
    const waiters = this.#waiters
    this.#waiters = []
    for (const wake of waiters) wake()
  }
}
