import type { TLSSocket } from 'node:tls'
import { errorText } from '../../../base/index.ts'
import { PlainClient, type PlainCall } from '../../../rpc/http2/index.ts'
import { TransportError, type TransportRequest, type TransportResponse } from '../transport.ts'

/** One HTTP/2 connection. It keeps the process alive only while it has requests. */
export class Http2Connection {
  /** Resolves once the server has told its limits. */
  readonly ready: Promise<void>
  readonly #client: PlainClient
  readonly #authority: string
  /** Why the connection has ended. */
  #cause: unknown
  #wasUsed = true
  #awaitsPong = false

  /** Pings every `pingMs`, and ends the connection if the previous ping is still unanswered. */
  constructor(url: URL, socket: TLSSocket, pingMs: number) {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const pinging = setInterval(() => this.#ping(), pingMs).unref()
    this.ready = promise
    this.#authority = url.host
    socket.on('error', (error) => (this.#cause ??= error))
    this.#client = new PlainClient(socket, {
      onSettings: resolve,
      onPong: () => (this.#awaitsPong = false),
      onClosed: (reason) => {
        clearInterval(pinging)
        reject(broken((this.#cause ??= reason)))
      },
    })
  }

  /** False once either side has begun to close the connection. */
  get isOpen(): boolean {
    return this.#client.isOpen
  }

  /** Whether another request would start at once, rather than wait for a watch to end. */
  get hasRoom(): boolean {
    return this.#client.hasRoom
  }

  /** Resolves with undefined if the server did not process the request, so it can be sent again. */
  async send(request: TransportRequest): Promise<TransportResponse | undefined> {
    const { body, signal } = request
    const call = this.#client.request(fieldsOf(request, this.#authority), body)
    const cancel = (): void => call.fail(new Error('the request was cancelled'))
    this.#wasUsed = true
    signal.addEventListener('abort', cancel)
    call.onEnd = () => signal.removeEventListener('abort', cancel)
    try {
      const head = await call.head
      return head && { status: head.status, headers: head.headers, body: this.#read(call, signal) }
    } catch (error) {
      signal.throwIfAborted()
      throw broken(this.#cause ?? error)
    }
  }

  async *#read(call: PlainCall, signal: AbortSignal): AsyncGenerator<Uint8Array, void, void> {
    try {
      for (let chunk = await call.read(); chunk !== undefined; chunk = await call.read()) {
        signal.throwIfAborted()
        yield chunk
      }
    } catch (error) {
      signal.throwIfAborted()
      throw broken(this.#cause ?? error)
    } finally {
      if (!call.closed) call.fail(new Error('the reader has left'))
    }
  }

  #ping(): void {
    if (this.#awaitsPong) {
      this.#cause ??= new TransportError('ETIMEDOUT', 'the server did not answer a ping')
      return this.#client.close('no answer to a ping')
    }
    if (this.#client.calls === 0 && !this.#wasUsed) return this.#client.close('idle')
    this.#wasUsed = false
    this.#awaitsPong = true
    this.#client.ping()
  }
}

function fieldsOf(
  { method, path, headers }: TransportRequest,
  authority: string,
): [string, string][] {
  const fields: [string, string][] = [
    [':method', method],
    [':scheme', 'https'],
    [':authority', authority],
    [':path', path],
  ]
  for (const [name, values = []] of Object.entries(headers)) {
    // HTTP/2 forbids the white space around a value that HTTP/1.1 ignores.
    for (const value of typeof values === 'string' ? [values] : values)
      fields.push([name, value.trim()])
  }
  return fields
}

function broken(cause: unknown): TransportError {
  if (cause instanceof TransportError) return cause
  return new TransportError('ECONNRESET', `the HTTP/2 request failed: ${errorText(cause)}`)
}
