import type { Codec, Encodable } from '../../proto/index.ts'
import { ConnectionError, StreamError } from './errors.ts'
import {
  Flag,
  FRAME_BYTES_MAX,
  FRAME_HEAD_BYTES,
  FrameType,
  WINDOW_DEFAULT,
  WINDOW_MAX,
} from './frames/frames.ts'
import type { FrameWriter } from './frames/frame-writer.ts'
import type { RpcBufferReservation } from '../held-bytes.ts'
import type { Http2Stream } from './http2-stream.ts'

/** gRPC's prefix of every message: a flag, and its length. */
export const MESSAGE_HEAD_BYTES = 5

/**
 * Send-side flow control for one connection. It obeys the peer's windows and also the socket's
 * backpressure, because a window can be larger than the available memory.
 */
export class SendFlow<S extends Http2Stream> {
  readonly #writer: FrameWriter
  readonly #unread: RpcBufferReservation
  readonly #onDrained: (stream: S) => void
  /** Streams that wait for the connection's window or the socket, in turn. */
  readonly #blocked = new Set<S>()
  #queuedBytes = 0
  #sentBytes = 0
  #window = WINDOW_DEFAULT
  #initialWindow = WINDOW_DEFAULT

  /**
   * Queued bytes are counted in `unread`. `onDrained` runs when some of a stream's queue is sent.
   */
  constructor(writer: FrameWriter, unread: RpcBufferReservation, onDrained: (stream: S) => void) {
    this.#writer = writer
    this.#unread = unread
    this.#onDrained = onDrained
  }

  /** Bytes that wait on all streams together. */
  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** The total of bytes that were queued and then sent. */
  get sentBytes(): number {
    return this.#sentBytes
  }

  /** The window that a new stream begins with. */
  get initialWindow(): number {
    return this.#initialWindow
  }

  /**
   * Sends one gRPC message and queues what the windows do not allow yet. `bytes` must not change
   * afterwards. Returns true if it was sent at once in one frame; only then does `last` set
   * END_STREAM.
   */
  message(stream: S, bytes: Uint8Array, last = false): boolean {
    if (stream.closed || stream.localEnded) return false
    const length = bytes.length + MESSAGE_HEAD_BYTES
    if (stream.queuedBytes > 0 || length > this.#room(stream)) {
      this.bytes(stream, messageHead(bytes.length))
      this.bytes(stream, bytes)
      return false
    }
    this.#messageHead(stream, bytes.length, last)
    this.#writer.out.bytes(bytes, 0, bytes.length)
    return true
  }

  /** Like `message`, but encodes directly into the output buffer. Throws EncodeError. */
  encode<T>(stream: S, codec: Codec<T>, message: Encodable<T>, last = false): boolean {
    if (stream.closed || stream.localEnded) return false
    const { out } = this.#writer
    const length = out.draft(codec, message, FRAME_HEAD_BYTES + MESSAGE_HEAD_BYTES)
    const waits = stream.queuedBytes > 0 || length + MESSAGE_HEAD_BYTES > this.#room(stream)
    if (length < 0 || waits) return this.message(stream, codec.encode(message), last)
    this.#messageHead(stream, length, last)
    out.keepDraft(length)
    return true
  }

  /** Begins a gRPC message of that length, whose bytes follow in pieces. */
  beginMessage(stream: S, length: number): void {
    this.bytes(stream, messageHead(length))
  }

  /** Sends bytes of the body, as `message` does. */
  bytes(stream: S, bytes: Uint8Array): void {
    if (stream.closed || stream.localEnded || bytes.length === 0) return
    stream.enqueue(bytes)
    this.#wait(bytes.length)
    this.#pump(stream)
  }

  /** Discards the queue of a closed stream. */
  forget(stream: S): void {
    this.#wait(-stream.queuedBytes)
    this.#blocked.delete(stream)
    stream.dropQueue()
  }

  /** Calls `ending` to half-close the stream once its queue is empty. */
  endAfterQueue(stream: S, ending: () => void): void {
    if (stream.closed || stream.localEnded) return
    if (stream.queuedBytes === 0) ending()
    else stream.ending = ending
  }

  /** Applies a new initial window size, to the open streams as well. */
  onInitialWindow(value: number, open: readonly S[]): void {
    const change = value - this.#initialWindow
    this.#initialWindow = value
    for (const stream of open) {
      stream.sendWindow += change
      if (stream.sendWindow > WINDOW_MAX) throw tooLarge()
    }
    if (change <= 0) return
    for (const stream of open) if (stream.queuedBytes > 0) this.#pump(stream)
  }

  /** Handles a WINDOW_UPDATE for the connection. */
  onConnectionWindow(increment: number): void {
    if (increment === 0) throw new ConnectionError('protocolError', 'WINDOW_UPDATE of 0')
    this.#window += increment
    if (this.#window > WINDOW_MAX) throw tooLarge()
    this.onRoom()
  }

  /** Resumes blocked streams, oldest first, while the connection window and the socket allow. */
  onRoom(): void {
    while (this.#window > 0 && !this.#writer.full) {
      const [stream] = this.#blocked
      if (stream === undefined) return
      this.#blocked.delete(stream)
      this.#pump(stream)
    }
  }

  /** Handles a WINDOW_UPDATE for one stream. */
  onStreamWindow(stream: S, increment: number): void {
    const { id } = stream
    if (increment === 0) throw new StreamError('protocolError', 'WINDOW_UPDATE of 0', id)
    stream.sendWindow += increment
    if (stream.sendWindow > WINDOW_MAX) {
      throw new StreamError('flowControlError', 'window too large', id)
    }
    this.#pump(stream)
  }

  /** Begins a frame of one message, whose bytes are written next. */
  #messageHead(stream: S, bytes: number, last: boolean): void {
    const { out } = this.#writer
    const length = bytes + MESSAGE_HEAD_BYTES
    out.frameHead(length, FrameType.data, last ? Flag.endStream : 0, stream.id)
    out.byte(0)
    out.uint32(bytes)
    stream.sendWindow -= length
    this.#window -= length
    this.#writer.touch()
  }

  /** Adjusts the count of queued bytes. */
  #wait(count: number): void {
    this.#queuedBytes += count
    this.#unread.change(count)
  }

  /** How much of a stream's data may go in one frame now. */
  #room(stream: S): number {
    if (this.#writer.full) return 0
    return Math.min(stream.sendWindow, this.#window, FRAME_BYTES_MAX)
  }

  /** Sends as much of a stream's queue as flow control allows. */
  #pump(stream: S): void {
    let moved = false
    for (let front = stream.front; front !== undefined; front = stream.front) {
      const count = Math.min(front.bytes.length - front.at, this.#room(stream))
      if (count <= 0) break
      this.#writer.data(stream.id, front.bytes, front.at, front.at + count)
      stream.sendWindow -= count
      this.#window -= count
      stream.sent(count)
      this.#wait(-count)
      this.#sentBytes += count
      moved = true
    }
    if (stream.queuedBytes > 0 && stream.sendWindow > 0) this.#blocked.add(stream)
    if (!moved) return
    this.#unread.moved()
    this.#onDrained(stream)
    if (stream.queuedBytes > 0) return
    const { ending } = stream
    stream.ending = undefined
    ending?.()
  }
}

function messageHead(length: number): Buffer {
  const head = Buffer.alloc(MESSAGE_HEAD_BYTES)
  head.writeUInt32BE(length, 1)
  return head
}

function tooLarge(): ConnectionError {
  return new ConnectionError('flowControlError', 'window too large')
}
