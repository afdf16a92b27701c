import { Duplex } from 'node:stream'
import { methods, type Method } from '../../proto/index.ts'
import type { BidiHandler, ReplySink } from '../handler.ts'
import type { Route } from '../route.ts'
import { describeSocket, factsOf, type SocketFacts } from '../listener/socket-facts.ts'
import { bytesMethod } from './bytes-method.ts'
import type { Origin } from './records.ts'

/** The origin of a tunnel. `peer` carries the socket's facts as JSON. */
export function tunnelOrigin(socket: Duplex): Origin {
  return { peer: JSON.stringify(factsOf(socket)), metadata: new Map() }
}

/**
 * The route for HTTP/1 connections of another thread. Their bytes travel as a bidi call, and
 * `onHttp1` sees a socket.
 */
export function http1Tunnel(onHttp1: (socket: Duplex) => void): Route {
  const handler: BidiHandler<unknown, unknown> = (requests, replies, call) => {
    const chunks = (requests as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]()
    const socket = new TunnelSocket(chunks, replies)
    describeSocket(socket, JSON.parse(call.peer) as SocketFacts)
    const closed = new Promise<void>((resolve) => socket.once('close', resolve))
    call.signal.addEventListener('abort', () => socket.destroy(), { once: true })
    // Once the response is finished or aborted, no more input is needed.
    socket.once('finish', () => socket.destroy())
    socket.on('error', () => {})
    onHttp1(socket)
    return closed
  }
  return { type: 'bidi', method: bytesMethod(anyMethod), handler }
}

// Any method will do, because `bytesMethod` replaces its codecs.
const [anyMethod] = methods as readonly [Method, ...Method[]]

class TunnelSocket extends Duplex {
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #replies: ReplySink<unknown>

  constructor(chunks: AsyncIterator<Uint8Array>, replies: ReplySink<unknown>) {
    super({ allowHalfOpen: true })
    this.#chunks = chunks
    this.#replies = replies
  }

  override _read(): void {
    this.#chunks.next().then(
      ({ done, value }) => this.push(done === true ? null : value),
      (error: unknown) => this.destroy(error instanceof Error ? error : undefined),
    )
  }

  override _write(chunk: Uint8Array, _encoding: unknown, taken: () => void): void {
    if (this.#replies.sendEncoded(chunk)) taken()
    else void this.#replies.drained().then(taken)
  }
}
