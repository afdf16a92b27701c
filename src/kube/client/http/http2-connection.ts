import {
  connect,
  constants,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type OutgoingHttpHeaders,
} from 'node:http2'
import type { TLSSocket } from 'node:tls'
import { errorText } from '../../../base/index.ts'
import { TransportError, type TransportRequest, type TransportResponse } from '../transport.ts'

/** How much of one response, and of all, the server may send ahead of the reader. */
const STREAM_WINDOW_BYTES = 1 << 20
const WINDOW_BYTES = 16 << 20
const SESSION_MEGABYTES = 256

/** One HTTP/2 connection. It keeps the process alive only while it has requests. */
export class Http2Connection {
  /** Resolves once the server has told its limits. */
  readonly ready: Promise<void>
  readonly #session: ClientHttp2Session
  readonly #socket: TLSSocket
  #streams = 0
  #wasUsed = true
  #awaitsPong = false

  /** Pings every `pingMs`, and ends the connection if the previous ping is still unanswered. */
  constructor(url: URL, socket: TLSSocket, pingMs: number) {
    const session = connect(url, {
      createConnection: () => socket,
      maxSessionMemory: SESSION_MEGABYTES,
      settings: { enablePush: false, initialWindowSize: STREAM_WINDOW_BYTES },
    })
    const pinging = setInterval(() => this.#ping(), pingMs).unref()
    this.#session = session
    this.#socket = socket
    this.ready = new Promise((resolve, reject) => {
      session.once('connect', () => session.setLocalWindowSize(WINDOW_BYTES))
      session.once('remoteSettings', () => resolve())
      session.on('error', (error) => reject(broken(error)))
      session.once('close', () => {
        clearInterval(pinging)
        reject(broken('the server closed the connection'))
      })
    })
  }

  /** False once either side has begun to close the connection. */
  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed
  }

  /** Whether another request would start at once, rather than wait for a watch to end. */
  get hasRoom(): boolean {
    return this.#streams < (this.#session.remoteSettings.maxConcurrentStreams ?? Infinity)
  }

  /** Resolves with undefined if the server did not process the request, so it can be sent again. */
  send(request: TransportRequest): Promise<TransportResponse | undefined> {
    const { method, path, body, signal } = request
    const headers = { ':method': method, ':path': path, ...request.headers } as OutgoingHttpHeaders
    const stream = this.#session.request(headers, { endStream: body === undefined })
    const cancel = (): void => {
      stream.close(constants.NGHTTP2_CANCEL)
      // Unread data would keep the stream from closing.
      stream.destroy()
    }
    this.#wasUsed = true
    if (this.#streams++ === 0) this.#session.ref()
    signal.addEventListener('abort', cancel)
    if (body !== undefined) stream.end(body)
    return new Promise((resolve, reject) => {
      let cause: unknown = 'the server closed the stream'
      let hasResponse = false
      stream.on('error', (error) => (cause = error))
      stream.once('response', (answer) => {
        hasResponse = true
        resolve({ status: answer[':status'] ?? 500, headers: answer, body: read(stream, signal) })
      })
      stream.once('close', () => {
        signal.removeEventListener('abort', cancel)
        if (--this.#streams === 0) this.#session.unref()
        if (hasResponse || stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) resolve(undefined)
        else reject(signal.aborted ? (signal.reason as Error) : broken(cause))
      })
    })
  }

  #ping(): void {
    const session = this.#session
    if (this.#awaitsPong) {
      session.destroy(new TransportError('ETIMEDOUT', 'the server did not answer a ping'))
      // Node would wait for the peer to close its side.
      this.#socket.destroy()
      return
    }
    if (this.#streams === 0 && !this.#wasUsed) session.close()
    this.#wasUsed = false
    // Node cannot ping on a connection that is closing. TCP probes watch over its last requests.
    if (!this.isOpen) return
    this.#awaitsPong = true
    session.ping(() => (this.#awaitsPong = false))
  }
}

async function* read(
  stream: ClientHttp2Stream,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, void> {
  try {
    yield* stream
    // Node ends a cancelled stream as if it were complete.
    if (stream.rstCode === constants.NGHTTP2_CANCEL) throw new Error('the stream was cancelled')
  } catch (error) {
    signal.throwIfAborted()
    throw broken(error)
  }
}

function broken(cause: unknown): TransportError {
  if (cause instanceof TransportError) return cause
  return new TransportError('ECONNRESET', `the HTTP/2 request failed: ${errorText(cause)}`)
}
