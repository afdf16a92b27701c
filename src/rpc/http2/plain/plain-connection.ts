import type { Socket } from 'node:net'
import type { RpcBufferBudget, RpcBufferReservation } from '../../held-bytes.ts'
import type { Http2ConnectionEvents } from '../connection-events.ts'
import { FrameConnection } from '../frame-connection.ts'
import { StreamError } from '../errors.ts'
import { WINDOW_DEFAULT } from '../frames/frames.ts'
import type { HeaderBlock } from '../frames/header-block.ts'
import { streamsAllowed } from '../frames/settings.ts'
import { requestHead } from '../server/request-head.ts'
import { ServerInput } from '../server/server-input.ts'
import { PlainStream } from './plain-stream.ts'

/** The limits and the handler of a {@link PlainConnection}. */
export interface PlainConnectionOptions {
  readonly streamsMax: number
  /** A connection without requests is closed after this time. */
  readonly idleMs: number
  /** Bounds the unread request bodies and responses of all connections. */
  readonly held: RpcBufferBudget
  readonly onRequest: (stream: PlainStream) => void
}

/** The server's end of an HTTP/2 connection whose requests are plain HTTP, not gRPC. */
export class PlainConnection implements Http2ConnectionEvents<PlainStream> {
  readonly connection: FrameConnection<PlainStream>
  readonly bodies: RpcBufferReservation
  readonly #options: PlainConnectionOptions
  readonly #idle: NodeJS.Timeout
  /** The requests of the current read. They start after it, when most bodies are complete. */
  #opened: PlainStream[] = []

  constructor(socket: Socket, options: PlainConnectionOptions) {
    const { held, idleMs, streamsMax } = options
    // A small window, because a request may wait in a queue before its body is read.
    const connection = new FrameConnection(socket, true, held, this, WINDOW_DEFAULT)
    this.connection = connection
    this.bodies = held.open(() => connection.fail('enhanceYourCalm', 'too many unread bodies'))
    this.#options = options
    this.#idle = setTimeout(() => this.#closeIfIdle(), idleMs).unref()
    const input = new ServerInput(connection)
    socket.on('data', (chunk: Buffer) => {
      input.read(chunk)
      this.#startOpened()
    })
    connection.sendSettings(streamsAllowed(streamsMax))
  }

  onOpen(id: number, block: HeaderBlock, ended: boolean): PlainStream {
    const { streams } = this.connection
    const head = requestHead(id, block)
    if (streams.size >= this.#options.streamsMax) {
      throw new StreamError('refusedStream', 'too many streams', id)
    }
    const stream = new PlainStream(id, head, block.fields, this)
    stream.remoteEnded = ended
    streams.add(stream)
    this.#opened.push(stream)
    return stream
  }

  onHeaders(stream: PlainStream, _trailers: HeaderBlock, ended: boolean): void {
    if (!ended) throw new StreamError('protocolError', 'trailers without END_STREAM', stream.id)
    stream.received(Buffer.alloc(0), 0, 0)
  }

  onData(stream: PlainStream, bytes: Buffer, start: number, end: number): void {
    stream.received(bytes, start, end)
  }

  onDrained(stream: PlainStream): void {
    stream.drained()
  }

  onReset(stream: PlainStream): void {
    stream.release()
    stream.onGone?.()
  }

  onStreamOver(stream: PlainStream): void {
    stream.release()
    if (this.connection.streams.size === 0) this.#idle.refresh()
  }

  onSettings(): void {}

  onAlive(): void {}

  onPing(): void {}

  onGoaway(): void {}

  onClosed(): void {
    clearTimeout(this.#idle)
    this.bodies.close()
  }

  #startOpened(): void {
    const opened = this.#opened
    this.#opened = []
    for (const stream of opened) if (!stream.closed) this.#options.onRequest(stream)
  }

  #closeIfIdle(): void {
    if (this.connection.streams.size === 0) this.connection.fail('noError', 'idle')
  }
}
