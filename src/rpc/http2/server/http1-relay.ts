import { request, type ClientRequest, type IncomingMessage } from 'node:http'
import { duplexPair, type Duplex } from 'node:stream'
import { errorText } from '../../../base/index.ts'
import { connectionWindowBytes, streamQueueBytesMax } from '../../limits.ts'
import { describeSocket, factsOf } from '../../listener/socket-facts.ts'
import type { FrameConnection } from '../frame-connection.ts'
import { StreamError } from '../errors.ts'
import type { Http2RequestHead } from '../frames/header-block.ts'
import { HpackFieldKind, isPseudo, type HpackHeaderField } from '../hpack/field.ts'
import type { NonGrpcRequestEvents, ServerCall } from './server-call.ts'

/** HTTP/1 hop-by-hop headers, which HTTP/2 forbids. */
const HOP_FIELDS = new Set(['connection', 'keep-alive', 'transfer-encoding', 'upgrade'])

/**
 * Relays an HTTP/2 request to the HTTP/1 handler over an in-memory stream pair, so that one handler
 * serves both. Only browsers and curl over TLS take this path.
 */
export class Http1Relay implements NonGrpcRequestEvents {
  readonly #connection: FrameConnection<ServerCall>
  readonly #stream: ServerCall
  readonly #request: ClientRequest
  #response: IncomingMessage | undefined

  constructor(
    connection: FrameConnection<ServerCall>,
    stream: ServerCall,
    { method, path }: Http2RequestHead,
    onHttp1: (socket: Duplex) => void,
  ) {
    this.#connection = connection
    this.#stream = stream
    const [near, far] = duplexPair()
    near.once('close', () => far.destroy())
    // A duplex pair does not propagate an aborted response by itself.
    far.once('close', () => {
      if (!far.writableFinished) near.destroy()
    })
    describeSocket(far, factsOf(connection.socket))
    const headers = headersOf(stream.fields)
    const way = { createConnection: () => near, setHost: false }
    try {
      this.#request = request({ ...way, method, path, headers })
    } catch (error) {
      // The path or a header value is invalid in HTTP/1.
      throw new StreamError('protocolError', errorText(error), stream.id)
    }
    this.#request.on('response', (response) => this.#answer(response))
    this.#request.on('error', () => this.#fail())
    onHttp1(far)
  }

  onData(bytes: Buffer): void {
    this.#request.write(Buffer.from(bytes))
    // The handler has stopped reading the body.
    if (this.#request.writableLength > connectionWindowBytes) this.#fail()
  }

  onWhole(): void {
    this.#request.end()
  }

  onRoom(): void {
    this.#response?.resume()
  }

  onGone(): void {
    this.#request.destroy()
  }

  #answer(response: IncomingMessage): void {
    this.#response = response
    const { flow, writer } = this.#connection
    const stream = this.#stream
    if (stream.closed) return
    const fields = Object.entries(response.headers)
      .filter(([name]) => !HOP_FIELDS.has(name))
      .map(([name, value]) => [name, String(value)] as const)
    writer.headers(stream.id, [], [[':status', String(response.statusCode)], ...fields], false)
    response.on('data', (chunk: Buffer) => {
      flow.bytes(stream, chunk)
      if (stream.queuedBytes > streamQueueBytesMax) response.pause()
    })
    response.once('end', () => flow.endAfterQueue(stream, () => this.#end()))
    response.once('error', () => this.#fail())
  }

  #end(): void {
    this.#connection.writer.dataEnd(this.#stream.id)
    this.#connection.localEnd(this.#stream)
    // Stop a client that is still sending.
    this.#connection.reset(this.#stream, 'noError')
  }

  #fail(): void {
    this.#request.destroy()
    this.#connection.reset(this.#stream, 'internalError')
  }
}

function headersOf(fields: readonly HpackHeaderField[]): Record<string, string> {
  const headers: Record<string, string> = {}
  for (const { kind, name, value } of fields) {
    if (kind === HpackFieldKind.authority) headers['host'] = value
    else if (isPseudo(kind) || kind === HpackFieldKind.te) continue
    else if (headers[name] === undefined) headers[name] = value
    else headers[name] += `${name === 'cookie' ? ';' : ','} ${value}`
  }
  return headers
}
