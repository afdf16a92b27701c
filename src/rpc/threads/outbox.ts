import type { Codec, Encodable } from '../../proto/index.ts'
import { BatchWriter } from './batch.ts'
import { TAKEN } from './records.ts'

/** A batch is flushed at this size, because the receiver processes it without yielding. */
const MESSAGE_BYTES = 64 * 1024

/** Acknowledgements are batched up to this many bytes. */
const ACK_BYTES = 256 * 1024

/** A message port to another thread. */
export interface Port {
  postMessage(message: unknown, transfer?: readonly ArrayBuffer[]): void
}

/**
 * Batches records for another thread. A message costs each side at least 10 µs, so the records of
 * one event loop turn travel in as few messages as possible.
 */
export class Outbox {
  readonly #batch = new BatchWriter()
  readonly #port: Port
  #sentBytes = 0
  #takenBytes = 0
  #unackedBytes = 0
  #flushing = false

  constructor(port: Port) {
    this.#port = port
  }

  /** Bytes written that the other thread has not acknowledged. */
  get aheadBytes(): number {
    return this.#sentBytes + this.#batch.length - this.#takenBytes
  }

  /** Records an acknowledgement from the other thread. */
  taken(bytes: number): void {
    this.#takenBytes += bytes
  }

  /** Records that a received batch was processed, for a later acknowledgement. */
  dealtWith(bytes: number): void {
    this.#unackedBytes += bytes
    if (this.#unackedBytes < ACK_BYTES) return
    this.record(TAKEN, 0, this.#unackedBytes)
    this.#unackedBytes = 0
  }

  /** Offers a received buffer that is no longer read for reuse. */
  recycle(buffer: ArrayBuffer): void {
    this.#batch.recycle(buffer)
  }

  record(kind: number, call: number, first?: number, second?: number, payload?: Uint8Array): void {
    if (!this.#batch.fits(payload?.length ?? 0)) this.flush()
    this.#batch.record(kind, call, first, second, payload)
    this.#flushSoon()
  }

  /** As `BatchWriter.message`. */
  message<T>(kind: number, call: number, codec: Codec<T>, message: Encodable<T>): number {
    let length = this.#batch.message(kind, call, codec, message)
    if (length < 0) {
      this.flush()
      length = this.#batch.message(kind, call, codec, message)
    }
    this.#flushSoon()
    return length
  }

  /** Sends the current batch at once. */
  flush(): void {
    if (this.#batch.length === 0) return
    this.#sentBytes += this.#batch.length
    const buffer = this.#batch.take()
    this.#port.postMessage(buffer, [buffer])
  }

  #flushSoon(): void {
    if (this.#batch.length >= MESSAGE_BYTES) return this.flush()
    if (this.#flushing) return
    this.#flushing = true
    setImmediate(() => {
      this.#flushing = false
      this.flush()
    })
  }
}
