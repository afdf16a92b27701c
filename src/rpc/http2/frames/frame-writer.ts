import type { Duplex } from 'node:stream'
import { TLSSocket } from 'node:tls'
import { flushSoon } from '../flush-queue.ts'
import { Flag, FRAME_BYTES_MAX, FrameType } from './frames.ts'
import type { RpcBufferReservation } from '../../held-bytes.ts'
import { HpackEncoder } from '../hpack/hpack-encoder.ts'
import type { HpackHeaderField } from '../hpack/field.ts'
import { OutputBuffer } from './output-buffer.ts'
import { PingAcks } from './ping-acks.ts'

/** DATA frames are held back while this many bytes wait for the socket. */
const DATA_BYTES_HIGH = 512 * 1024
/**
 * Reading pauses while this many bytes wait. DATA alone cannot reach the limit, so two busy senders
 * cannot deadlock.
 */
const OUT_BYTES_HIGH = 1024 * 1024

/**
 * Writes of this size free their block in a callback. Shorter ones nearly always finish at once.
 */
const LONG_BYTES = 32 * 1024

/** A setting as it goes on the wire. */
export type Http2Setting = readonly [id: number, value: number]

/**
 * Writes one connection's frames, with one write per event loop turn. It stops reading from a peer
 * that does not read its output.
 */
export class FrameWriter {
  readonly encoder: HpackEncoder = new HpackEncoder()
  readonly out: OutputBuffer = new OutputBuffer()
  readonly #acks = new PingAcks(this.out, () => this.touch())
  readonly #socket: Duplex
  /** With an empty queue, OpenSSL copies a write at once but reports its completion later. */
  readonly #copies: boolean
  readonly #unread: RpcBufferReservation
  readonly #onRoom: () => void
  /** Bytes queued in the socket until its next `drain`. */
  #backlog = 0
  #flushing = false
  #paused = false

  /** The socket's backlog is counted in `unread`. `onRoom` runs when more data can be written. */
  constructor(socket: Duplex, unread: RpcBufferReservation, onRoom: () => void) {
    this.#socket = socket
    this.#copies = socket instanceof TLSSocket
    this.#unread = unread
    this.#onRoom = onRoom
    socket.on('drain', () => {
      this.#count()
      this.#unread.moved()
      if (this.#paused) {
        this.#paused = false
        socket.resume()
      }
      onRoom()
    })
  }

  /** Whether the socket is backed up. Data must then wait for `onRoom`. */
  get full(): boolean {
    return this.out.length + this.#socket.writableLength >= DATA_BYTES_HIGH
  }

  settings(values: readonly Http2Setting[]): void {
    this.out.frameHead(values.length * 6, FrameType.settings, 0, 0)
    for (const [id, value] of values) {
      this.out.byte(id >>> 8)
      this.out.byte(id & 0xff)
      this.out.uint32(value)
    }
    this.touch()
  }

  settingsAck(): void {
    this.out.frameHead(0, FrameType.settings, Flag.ack, 0)
    this.touch()
  }

  ping(): void {
    this.out.frameHead(8, FrameType.ping, 0, 0)
    this.out.uint32(0)
    this.out.uint32(0)
    this.touch()
  }

  /** Acknowledges the ping whose payload is at `start`. */
  pingAck(bytes: Buffer, start: number): void {
    this.#acks.pinged(bytes, start)
  }

  goaway(lastId: number, code: number, text: string): void {
    this.out.frameHead(8 + text.length, FrameType.goaway, 0, 0)
    this.out.uint32(lastId)
    this.out.uint32(code)
    this.out.latin1(text)
    this.touch()
  }

  reset(id: number, code: number): void {
    this.out.frameHead(4, FrameType.rstStream, 0, id)
    this.out.uint32(code)
    this.touch()
  }

  window(id: number, increment: number): void {
    this.out.frameHead(4, FrameType.windowUpdate, 0, id)
    this.out.uint32(increment)
    this.touch()
  }

  data(id: number, bytes: Uint8Array, start: number, end: number): void {
    this.out.frameHead(end - start, FrameType.data, 0, id)
    this.out.bytes(bytes, start, end)
    this.touch()
  }

  /** An empty frame that ends our side of a stream. */
  dataEnd(id: number): void {
    this.out.frameHead(0, FrameType.data, Flag.endStream, id)
    this.touch()
  }

  /** Writes a header block of constant fields that is known to fit in `room` bytes. */
  smallHeaders(id: number, room: number, fields: readonly HpackHeaderField[], last: boolean): void {
    const start = this.out.beginFrame(room)
    this.encoder.begin(this.out)
    for (const field of fields) this.encoder.writeKept(this.out, field)
    const flags = Flag.endHeaders | (last ? Flag.endStream : 0)
    this.out.endFrame(start, FrameType.headers, flags, id)
    this.touch()
  }

  /** A header block of any size, in as many frames as it needs. */
  headers(
    id: number,
    kept: readonly HpackHeaderField[],
    others: Iterable<readonly [name: string, value: string]>,
    last: boolean,
  ): void {
    const scratch = new OutputBuffer()
    this.encoder.begin(scratch)
    for (const field of kept) this.encoder.writeKept(scratch, field)
    for (const [name, value] of others) this.encoder.write(scratch, name, value)
    const block = scratch.take()
    let type: number = FrameType.headers
    for (let at = 0; at === 0 || at < block.length; at += FRAME_BYTES_MAX) {
      const end = Math.min(at + FRAME_BYTES_MAX, block.length)
      const whole = end === block.length ? Flag.endHeaders : 0
      const flags = whole | (last && type === FrameType.headers ? Flag.endStream : 0)
      this.out.frameHead(end - at, type, flags, id)
      this.out.bytes(block, at, end)
      type = FrameType.continuation
    }
    this.touch()
  }

  /** Schedules a flush of `out` for the end of this turn. */
  touch(): void {
    if (this.#flushing) return
    this.#flushing = true
    flushSoon(this)
  }

  flush(): void {
    this.#flushing = false
    const socket = this.#socket
    if (socket.destroyed) return
    this.#acks.write()
    this.out.drain((bytes, free) => {
      if (bytes.length >= LONG_BYTES) return void socket.write(bytes, free)
      const copied = this.#copies && socket.writableLength === 0
      socket.write(bytes)
      if (copied || socket.writableLength === 0) free()
    })
    this.#count()
    // A write that completes at once emits no 'drain'.
    if (!this.full) this.#onRoom()
    if (this.#paused || socket.writableLength < OUT_BYTES_HIGH) return
    this.#paused = true
    socket.pause()
  }

  /** Undoes a caller's pause, unless the writer has paused the socket for backpressure. */
  resume(): void {
    if (!this.#paused) this.#socket.resume()
  }

  #count(): void {
    const backlog = this.#socket.writableNeedDrain ? this.#socket.writableLength : 0
    if (backlog === this.#backlog) return
    this.#unread.change(backlog - this.#backlog)
    this.#backlog = backlog
  }
}
