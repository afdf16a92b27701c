import {
  createServer,
  type Http2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2'
import type { Socket } from 'node:net'
import type { Peer, RequestHandler, RequestHeaders } from '../http/message.ts'
import { ClientGone } from './client-gone.ts'
import { peerOf } from './peer.ts'
import { bodyOf, sendStream, sendWhole, type StartResponse } from './send.ts'

/** Enough for all watches of a controller manager. Clients open another connection beyond it. */
const STREAMS_MAX = 1000
/**
 * nghttp2 ends the whole connection at a longer header. Clients that are told this limit fail only
 * the one request.
 */
const HEADER_BYTES_MAX = 64 << 10
const HEADER_COUNT_MAX = 1000
/** The receive window of a connection. Each stream keeps the default of 64 KiB. */
const WINDOW_BYTES = 4 << 20
/** Node refuses new streams while a connection has more unsent data. Its default is only 10. */
const SESSION_MEGABYTES = 256

/** Serves connections that have negotiated HTTP/2. */
export class Http2Connections {
  readonly #api: RequestHandler
  readonly #idleMs: number
  readonly #onError: (error: unknown) => void
  readonly #sessions = new Set<ServerHttp2Session>()
  /** It never listens, and only turns sockets into sessions. */
  readonly #server: Http2Server = createServer({
    maxSessionMemory: SESSION_MEGABYTES,
    maxHeaderListPairs: HEADER_COUNT_MAX,
    settings: { maxConcurrentStreams: STREAMS_MAX, maxHeaderListSize: HEADER_BYTES_MAX },
  })

  /** A connection without requests is closed after `idleMs`. */
  constructor(api: RequestHandler, idleMs: number, onError: (error: unknown) => void) {
    this.#api = api
    this.#idleMs = idleMs
    this.#onError = onError
  }

  accept(socket: Socket): void {
    // Node emits the session synchronously.
    this.#server.once('session', (session) => this.#serve(session, socket))
    this.#server.emit('connection', socket)
  }

  /** Ends all connections and their requests. */
  close(): void {
    for (const session of this.#sessions) session.destroy()
  }

  #serve(session: ServerHttp2Session, socket: Socket): void {
    let open = 0
    const idle = setTimeout(() => void (open === 0 && session.close()), this.#idleMs).unref()
    const onStreamClose = (): void => void (--open === 0 && idle.refresh())
    this.#sessions.add(session)
    session.setLocalWindowSize(WINDOW_BYTES)
    session.once('close', () => {
      clearTimeout(idle)
      this.#sessions.delete(session)
    })
    session.on('stream', (stream, headers, _flags, rawHeaders?: readonly string[]) => {
      open++
      stream.on('error', () => {}).once('close', onStreamClose)
      serveStream(this.#api, peerOf(socket), stream, headers, rawHeaders).catch(this.#onError)
    })
  }
}

/** Serves one request. Rejects if the response breaks off while the client is there. */
async function serveStream(
  api: RequestHandler,
  peer: Peer,
  stream: ServerHttp2Stream,
  received: IncomingHttpHeaders,
  rawHeaders: readonly string[] | undefined,
): Promise<void> {
  const signal = new ClientGone()
  const leave = signal.abort
  stream.on('aborted', leave).on('close', leave)
  const { ':method': method = 'GET', ':path': url = '/' } = received
  const request = {
    method,
    url,
    headers: headersOf(received),
    rawHeaders,
    body: bodyOf(stream),
    peer,
    signal,
  }
  try {
    const { status, headers, body } = await api.handle(request)
    const start: StartResponse = (all) => {
      if (!stream.destroyed && !stream.closed) stream.respond({ ':status': status, ...all })
      return stream
    }
    if (body.type === 'whole') await sendWhole(request, headers, body.pieces, start)
    else if (body.type === 'stream') await sendStream(request, headers, body, start)
    else throw new Error('HTTP/2 cannot upgrade its protocol')
    stream.resume()
  } catch (error) {
    const isUnexpected = !signal.aborted
    leave()
    stream.destroy(new Error('the response broke off'))
    if (isUnexpected) throw error
  } finally {
    stream.off('aborted', leave).off('close', leave)
  }
}

function headersOf(received: IncomingHttpHeaders): RequestHeaders {
  const headers: Record<string, string> = { host: received[':authority'] ?? '' }
  for (const [name, value] of Object.entries(received)) {
    if (!name.startsWith(':')) headers[name] = String(value)
  }
  return headers
}
