import type { Codec, Encodable } from '../../proto/index.ts'
import { encodeFailure } from '../answers.ts'

/**
 * A record header holds the kind, the call id, two kind-specific numbers and the payload length.
 */
const HEAD_WORDS = 5

/** A record's overhead. Counting it bounds a queue of empty messages too. */
export const RECORD_BYTES: number = HEAD_WORDS * 4

/** The first word of a batch says how much of it is used. */
const FIRST_RECORD = 4

const BLOCK_BYTES = 64 * 1024

/** The number and maximum size of the buffers kept for reuse. */
const SPARES_MAX = 4
const SPARE_BYTES_MAX = 256 * 1024

const EMPTY = new Uint8Array(0)

/** Receives one record. The payload at `[start, end)` is valid only during the call. */
export type OnRecord = (
  kind: number,
  call: number,
  first: number,
  second: number,
  bytes: Uint8Array,
  start: number,
  end: number,
) => void

/**
 * Packs records for another thread into one transferable buffer. Buffers received from that thread
 * are reused.
 */
export class BatchWriter {
  readonly #spares: ArrayBuffer[] = []
  #buffer: ArrayBuffer = EMPTY.buffer
  #bytes: Uint8Array = EMPTY
  #words = new Int32Array(0)
  #used = FIRST_RECORD

  /** Bytes written and not yet taken away. */
  get length(): number {
    return this.#used - FIRST_RECORD
  }

  /** Whether a record with so many bytes needs no larger buffer, or is the first. */
  fits(bytes: number): boolean {
    return this.length === 0 || this.#used + RECORD_BYTES + bytes <= this.#buffer.byteLength
  }

  record(kind: number, call: number, first = 0, second = 0, payload: Uint8Array = EMPTY): void {
    const start = this.#reserve(payload.length)
    this.#bytes.set(payload, start)
    this.#head(kind, call, first, second, start, start + payload.length)
  }

  /**
   * Encodes a message in place as one record and returns its length. A negative result means that
   * the batch must be flushed first. Throws as `encodeReply` does. In both cases nothing is
   * written.
   */
  message<T>(kind: number, call: number, codec: Codec<T>, message: Encodable<T>): number {
    try {
      let start = this.#reserve(0)
      let end = codec.encodeInto(message, this.#bytes, start)
      if (end < 0) {
        if (this.length > 0) return end
        start = this.#reserve(codec.size(message))
        end = codec.encodeInto(message, this.#bytes, start)
      }
      this.#head(kind, call, 0, 0, start, end)
      return end - start
    } catch (error) {
      throw encodeFailure(error)
    }
  }

  /** Returns the batch and starts an empty one. */
  take(): ArrayBuffer {
    const buffer = this.#buffer
    this.#words[0] = this.#used
    this.#buffer = EMPTY.buffer
    this.#bytes = EMPTY
    this.#words = new Int32Array(0)
    this.#used = FIRST_RECORD
    return buffer
  }

  /** Offers a buffer that is no longer read for reuse. */
  recycle(buffer: ArrayBuffer): void {
    if (buffer.byteLength > SPARE_BYTES_MAX || this.#spares.length === SPARES_MAX) return
    this.#spares.push(buffer)
  }

  /** Reserves space for a record and returns the offset of its payload. */
  #reserve(bytes: number): number {
    const start = this.#used + RECORD_BYTES
    if (start + bytes > this.#buffer.byteLength) this.#grow(start + bytes)
    return start
  }

  #grow(bytes: number): void {
    const before = this.#bytes
    const spare = this.length === 0 ? this.#spares.pop() : undefined
    const fits = spare !== undefined && spare.byteLength >= bytes
    const room = Math.max(BLOCK_BYTES, before.length * 2, Math.ceil(bytes / 4) * 4)
    this.#buffer = fits ? spare : new ArrayBuffer(room)
    this.#bytes = new Uint8Array(this.#buffer)
    this.#words = new Int32Array(this.#buffer)
    this.#bytes.set(before.subarray(0, this.#used))
  }

  #head(
    kind: number,
    call: number,
    first: number,
    second: number,
    start: number,
    end: number,
  ): void {
    const words = this.#words
    const at = this.#used >> 2
    words[at] = kind
    words[at + 1] = call
    words[at + 2] = first
    words[at + 3] = second
    words[at + 4] = end - start
    this.#used = (end + 3) & ~3
  }
}

/** The bytes that a batch holds. */
export function batchBytes(buffer: ArrayBuffer): number {
  const [used = FIRST_RECORD] = new Int32Array(buffer, 0, 1)
  return used - FIRST_RECORD
}

/** Calls `onRecord` for each record in order. Returns the batch's size in bytes. */
export function readBatch(buffer: ArrayBuffer, onRecord: OnRecord): number {
  const words = new Int32Array(buffer)
  const bytes = new Uint8Array(buffer)
  const used = words[0] ?? 0
  for (let at = FIRST_RECORD; at < used;) {
    const word = at >> 2
    const start = at + RECORD_BYTES
    const end = start + (words[word + 4] ?? 0)
    onRecord(
      words[word] ?? 0,
      words[word + 1] ?? 0,
      words[word + 2] ?? 0,
      words[word + 3] ?? 0,
      bytes,
      start,
      end,
    )
    at = (end + 3) & ~3
  }
  return used - FIRST_RECORD
}
