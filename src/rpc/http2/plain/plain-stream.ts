import { Fifo } from '../../../base/index.ts'
import type { RpcBufferReservation } from '../../held-bytes.ts'
import type { FrameConnection } from '../frame-connection.ts'
import { WINDOW_DEFAULT } from '../frames/frames.ts'
import type { Http2RequestHead } from '../frames/header-block.ts'
import type { HpackHeaderField } from '../hpack/field.ts'
import { Http2Stream } from '../http2-stream.ts'

/** A response is full once this much waits for the client's windows or the socket. */
const QUEUED_BYTES_HIGH = 16 << 10
/** The memory overhead that is charged for each chunk of a request body. */
const CHUNK_BYTES = 256
const NO_BODY = new Uint8Array(0)

/** What a stream shares with the others of its connection. */
interface PlainStreamConnection {
  readonly connection: FrameConnection<PlainStream>
  /** The request bodies that no handler has read yet. */
  readonly bodies: RpcBufferReservation
}

/** One HTTP request and its response. Calls after the stream has closed do nothing. */
export class PlainStream extends Http2Stream {
  readonly head: Http2RequestHead
  readonly fields: readonly HpackHeaderField[]
  /** Called if the stream is reset or its connection is lost. */
  onGone: (() => void) | undefined = undefined
  readonly #carrier: PlainStreamConnection
  #chunks: Fifo<Buffer> | undefined
  #wakeReader: (() => void) | undefined
  #onDrain: (() => void) | undefined
  #wasFull = false

  constructor(
    id: number,
    head: Http2RequestHead,
    fields: readonly HpackHeaderField[],
    carrier: PlainStreamConnection,
  ) {
    super(id, carrier.connection.flow.initialWindow)
    this.head = head
    this.fields = fields
    this.#carrier = carrier
    this.receiveWindow = WINDOW_DEFAULT
    this.contentLength = head.contentLength
  }

  /** The request body: whole if it has arrived, or else its chunks. Call it once. */
  body(): Uint8Array | AsyncIterable<Uint8Array> {
    if (!this.remoteEnded) return { [Symbol.asyncIterator]: () => this.#read() }
    const all: Buffer[] = []
    for (let chunk = this.#take(); chunk !== undefined; chunk = this.#take()) all.push(chunk)
    return all.length > 1 ? Buffer.concat(all) : (all[0] ?? NO_BODY)
  }

  /** Sends the response's fields, `:status` first. Without a body, that ends the response. */
  respond(fields: readonly (readonly [name: string, value: string])[], hasBody: boolean): void {
    if (this.closed) return
    this.#carrier.connection.writer.headers(this.id, [], fields, !hasBody)
    if (!hasBody) this.#finish()
  }

  /** `chunk` must not change afterwards. */
  write(chunk: Uint8Array): void {
    this.#carrier.connection.flow.bytes(this, chunk)
    this.#wasFull ||= this.isFull()
  }

  isFull(): boolean {
    return this.queuedBytes >= QUEUED_BYTES_HIGH
  }

  /** Calls `listener` whenever the response is no longer full. */
  onDrain(listener: () => void): void {
    this.#onDrain = listener
  }

  /** Ends the response after what is queued, and after `last`. */
  end(last: Uint8Array = NO_BODY): void {
    const { flow, writer } = this.#carrier.connection
    flow.bytes(this, last)
    flow.endAfterQueue(this, () => {
      writer.dataEnd(this.id)
      this.#finish()
    })
  }

  /** Tells the client that the response is incomplete. */
  breakOff(): void {
    this.#carrier.connection.reset(this, 'internalError')
  }

  /** For the connection: a part of the body has arrived, or its end. */
  received(bytes: Buffer, start: number, end: number): void {
    if (end > start) {
      this.#chunks ??= new Fifo()
      this.#chunks.push(Buffer.from(bytes.subarray(start, end)))
      this.#carrier.bodies.change(end - start + CHUNK_BYTES)
    }
    this.#wakeReader?.()
  }

  /** For the connection: some of the queued response has been sent. */
  drained(): void {
    if (!this.#wasFull || this.isFull()) return
    this.#wasFull = false
    this.#onDrain?.()
  }

  /** For the connection: the stream has closed. The unread body is dropped. */
  release(): void {
    while (this.#take() !== undefined) continue
    this.#wakeReader?.()
  }

  async *#read(): AsyncGenerator<Uint8Array, void, void> {
    for (;;) {
      const chunk = this.#take()
      if (chunk !== undefined) yield chunk
      else if (this.closed) throw new Error('the stream was closed')
      else if (this.remoteEnded) return
      else await new Promise<void>((resolve) => (this.#wakeReader = resolve))
    }
  }

  #take(): Buffer | undefined {
    const chunk = this.#chunks?.shift()
    if (chunk === undefined) return undefined
    this.#carrier.bodies.change(-chunk.length - CHUNK_BYTES)
    this.#carrier.bodies.moved()
    this.#carrier.connection.credit(this, chunk.length)
    return chunk
  }

  #finish(): void {
    this.#carrier.connection.localEnd(this)
    // Stops a client that is still sending.
    this.#carrier.connection.reset(this, 'noError')
  }
}
