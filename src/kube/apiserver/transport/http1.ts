import {
  STATUS_CODES,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type ServerResponse,
} from 'node:http'
import type { Duplex, Transform, Writable } from 'node:stream'
import { pipeBothWays } from '../../../rpc/index.ts'
import type {
  ApiRequest,
  ApiResponse,
  ApiCallerConnectionInfo,
  ApiRequestHandler,
  RequestHeaders,
  StreamedResponseBody,
} from '../http/message.ts'
import { ClientGoneController } from './client-gone-controller.ts'
import { sendStream, sendWhole, sinkOf, type StartResponse } from './send.ts'

const LINE_END = Buffer.from('\r\n')

/** Serves one HTTP/1.1 request. Rejects if the response breaks off while the client is there. */
export async function serveHttp1(
  api: ApiRequestHandler,
  peer: ApiCallerConnectionInfo,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
): Promise<void> {
  const { method = 'GET', url = '/', socket, rawHeaders } = incoming
  const gone = new ClientGoneController()
  const leave = gone.abort
  // On the socket, because a pipelined response is not told of the close before its turn.
  socket.setMaxListeners(0).on('close', leave)
  const headers = incoming.headers as RequestHeaders
  const request = {
    method,
    url,
    headers,
    rawHeaders,
    // A reader that stops early leaves the connection open.
    body: { [Symbol.asyncIterator]: () => incoming.iterator({ destroyOnReturn: false }) },
    peer,
    signal: gone,
  }
  try {
    const response = await api.handle(request)
    // After a timeout or a failed proxy call, the rest of the body may never come.
    if (response.status >= 500 && !incoming.complete) outgoing.shouldKeepAlive = false
    await send(request, response, outgoing, socket)
    incoming.resume()
  } catch (error) {
    const isUnexpected = !gone.aborted
    leave()
    outgoing.destroy()
    if (isUnexpected) throw error
  } finally {
    socket.off('close', leave)
  }
}

function send(
  request: ApiRequest,
  response: ApiResponse,
  outgoing: ServerResponse,
  socket: Duplex,
): Promise<void> {
  const { status, headers, body } = response
  if (body.type === 'upgrade') return join(response, socket, body.backend, body.output)
  if (body.type === 'takeover') return body.run(socket)
  const start: StartResponse = (own) => {
    return sinkOf(
      outgoing.writeHead(status, Object.assign({}, own, headers) as OutgoingHttpHeaders),
    )
  }
  if (body.type === 'whole') return sendWhole(request, body.pieces, start)
  if (!body.isLive || request.method === 'HEAD') return sendStream(request, body, start)
  outgoing.writeHead(status, headers as OutgoingHttpHeaders).flushHeaders()
  return sendLive(body, outgoing)
}

/**
 * Writes ready-framed chunks to the socket itself. Node would frame each chunk per watcher, write
 * it in four pieces, and defer the writes until all watchers have been served.
 */
async function sendLive({ run }: StreamedResponseBody, outgoing: ServerResponse): Promise<void> {
  // A pipelined request has no socket until the previous response is complete.
  const out: Writable = outgoing.socket ?? outgoing
  // False for HTTP/1.0 clients, which read unframed bytes until the connection closes.
  const hasChunks = outgoing.chunkedEncoding
  let onDrain = (): void => {}
  outgoing.chunkedEncoding = false
  await run({
    write: (chunk) => {
      if (chunk.length > 0) out.write(hasChunks ? framed(chunk) : chunk)
    },
    isFull: () => out.writableNeedDrain,
    onDrain: (listener) => void out.on('drain', (onDrain = listener)),
  })
  out.off('drain', onDrain)
  // Lets Node write the terminating empty chunk.
  outgoing.chunkedEncoding = hasChunks
  outgoing.end()
}

/** The last chunk that was framed. The watchers of a change write the same one in a row. */
let latest: { readonly chunk: Uint8Array; readonly framed: Uint8Array } | undefined

function framed(chunk: Uint8Array): Uint8Array {
  if (latest?.chunk !== chunk) {
    const size = Buffer.from(chunk.length.toString(16))
    latest = { chunk, framed: Buffer.concat([size, LINE_END, chunk, LINE_END]) }
  }
  return latest.framed
}

/** Completes an upgrade, and pipes the two connections together until one closes. */
async function join(
  response: ApiResponse,
  client: Duplex,
  backend: Duplex,
  output: Transform | undefined,
): Promise<void> {
  const { status, headers } = response
  const lines = Object.entries(headers).flatMap(([name, values = []]) => {
    return [values].flat().map((value) => `${name}: ${value}\r\n`)
  })
  client.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${lines.join('')}\r\n`, 'latin1')
  await pipeBothWays(client, backend, { output })
}
