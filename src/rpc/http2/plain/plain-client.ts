import type { Socket } from 'node:net'
import { RpcBufferBudget } from '../../held-bytes.ts'
import type { Http2ConnectionEvents } from '../connection-events.ts'
import { FrameConnection } from '../frame-connection.ts'
import { Http2Code, StreamError } from '../errors.ts'
import { PREFACE, Setting } from '../frames/frames.ts'
import type { HeaderBlock } from '../frames/header-block.ts'
import { createField, HpackFieldKind } from '../hpack/field.ts'
import { readInPlace } from '../read-in-place.ts'
import { PlainCall } from './plain-call.ts'

/** The highest stream id. Further requests need a new connection. */
const STREAM_ID_MAX = 2 ** 31 - 1

/** What a {@link PlainClient} tells its owner. */
export interface PlainClientEvents {
  /** The server has told its limits, for the first time or again. */
  readonly onSettings: () => void
  readonly onPong: () => void
  readonly onClosed: (reason: string) => void
}

/**
 * The client's end of an HTTP/2 connection whose requests are plain HTTP, not gRPC. It keeps the
 * process alive only while it has requests.
 */
export class PlainClient implements Http2ConnectionEvents<PlainCall> {
  readonly #socket: Socket
  readonly #connection: FrameConnection<PlainCall>
  readonly #events: PlainClientEvents
  #nextId = 1

  /** `socket` must be connected. */
  constructor(socket: Socket, events: PlainClientEvents) {
    // Unbounded, because the caller decides how much it sends, and windows bound the responses.
    const connection = new FrameConnection(socket, false, new RpcBufferBudget(Infinity), this)
    this.#connection = connection
    this.#socket = socket
    this.#events = events
    readInPlace(socket, (chunk) => connection.read(chunk))
    socket.write(PREFACE)
    connection.sendSettings([[Setting.enablePush, 0]])
  }

  /** False once either side has begun to close the connection. */
  get isOpen(): boolean {
    const { closed, goingAway } = this.#connection
    return !closed && !goingAway && this.#nextId < STREAM_ID_MAX
  }

  /** The number of open requests. */
  get calls(): number {
    return this.#connection.streams.size
  }

  /** Whether the server allows another open request. */
  get hasRoom(): boolean {
    return this.calls < this.#connection.peerStreamsMax
  }

  /**
   * Sends a request, pseudo-headers first. The connection must be open and have room, and `body`
   * must not change afterwards. Throws for a field that HTTP/2 forbids.
   */
  request(fields: readonly (readonly [string, string])[], body?: Uint8Array): PlainCall {
    for (const [name, value] of fields) {
      if (createField(name, value).kind === HpackFieldKind.forbidden || /[^\0-\xff]/.test(value)) {
        throw new Error(`the header ${JSON.stringify(name)} has an invalid name or value`)
      }
    }
    const connection = this.#connection
    const { flow, streams, writer } = connection
    const call = new PlainCall(this.#nextId, connection)
    this.#nextId += 2
    connection.highestOwnId = call.id
    if (streams.size === 0) this.#socket.ref()
    streams.add(call)
    writer.headers(call.id, [], fields, body === undefined)
    if (body === undefined) connection.localEnd(call)
    else flow.bytes(call, body)
    flow.endAfterQueue(call, () => {
      writer.dataEnd(call.id)
      connection.localEnd(call)
    })
    return call
  }

  ping(): void {
    this.#connection.writer.ping()
  }

  /** Fails the open requests. */
  close(reason: string): void {
    if (this.calls === 0) this.#connection.fail('noError', reason)
    else this.#connection.close(reason)
  }

  onOpen(id: number): undefined {
    throw new StreamError('refusedStream', 'a server must not open streams', id)
  }

  onHeaders(call: PlainCall, { fields, tooLarge }: HeaderBlock, ended: boolean): void {
    if (tooLarge) throw new StreamError('enhanceYourCalm', 'too many header fields', call.id)
    call.headers(fields, ended)
  }

  onData(call: PlainCall, bytes: Buffer, start: number, end: number, ended: boolean): void {
    call.data(bytes.subarray(start, end), ended)
  }

  onReset(call: PlainCall, code: number, byPeer: boolean): void {
    if (byPeer && code === Http2Code.refusedStream) call.refuse()
    else if (this.#connection.closed) call.fail(new Error('the connection was closed'))
    else call.fail(new Error(`the stream was reset with the code ${code}`))
  }

  onStreamOver(): void {
    if (this.calls > 0) return
    this.#socket.unref()
    if (!this.isOpen) this.close('the last request has ended')
  }

  onGoaway(lastId: number): void {
    for (const call of this.#connection.streams.values()) if (call.id > lastId) call.refuse()
    this.onStreamOver()
  }

  onSettings(): void {
    this.#events.onSettings()
  }

  onPing(acknowledged: boolean): void {
    if (acknowledged) this.#events.onPong()
  }

  onClosed(reason: string): void {
    this.#events.onClosed(reason)
  }

  onDrained(): void {}

  onAlive(): void {}
}
