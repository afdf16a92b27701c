import type { Socket } from 'node:net'
import { PlainConnection, type PlainStream } from '../../../rpc/http2/index.ts'
import { RpcBufferBudget, serverHeldBytesMax } from '../../../rpc/index.ts'
import type { HeaderMap } from '../../client/transport.ts'
import type { ApiRequest, ApiCallerConnectionInfo, ApiRequestHandler } from '../http/message.ts'
import { ClientGoneController } from './client-gone-controller.ts'
import { peerOf } from './peer.ts'
import { sendStream, sendWhole, type StartResponse } from './send.ts'

/** Enough for all watches of a controller manager. Clients open another connection beyond it. */
const STREAMS_MAX = 1000
/** If one of these is repeated, the first counts, as in HTTP/1.1. */
const SINGLE = new Set(['authorization', 'content-length', 'content-type', 'user-agent'])
const BODILESS = new Set([204, 205, 304])

type Http2ResponseHeader = readonly [name: string, value: string]

/**
 * Returns a function that serves a connection which has negotiated HTTP/2, until its socket closes
 * or it had no request for `idleMs`. It uses the store's engine: Node's costs more than a get does.
 */
export function http2Server(
  api: ApiRequestHandler,
  idleMs: number,
  onError: (error: unknown) => void,
): (socket: Socket) => void {
  const held = new RpcBufferBudget(serverHeldBytesMax)
  return (socket) => {
    const onRequest = (stream: PlainStream): void => {
      serveStream(api, peerOf(socket), stream).catch(onError)
    }
    // The constructor begins to serve the socket.
    // oxlint-disable-next-line typescript/no-meaningless-void-operator
    void new PlainConnection(socket, { streamsMax: STREAMS_MAX, idleMs, held, onRequest })
  }
}

/** Serves one request. Rejects if the response breaks off while the client is there. */
async function serveStream(
  api: ApiRequestHandler,
  peer: ApiCallerConnectionInfo,
  stream: PlainStream,
): Promise<void> {
  const signal = new ClientGoneController()
  stream.onGone = signal.abort
  const { method, path: url } = stream.head
  const { headers: received, rawHeaders } = headersOf(stream)
  const request = { method, url, headers: received, rawHeaders, body: stream.body(), peer, signal }
  try {
    const { status, headers, body } = await api.handle(request)
    const start: StartResponse = (own) => {
      stream.respond(fieldsOf(status, own, headers), method !== 'HEAD' && !BODILESS.has(status))
      return stream
    }
    if (body.type === 'whole') await sendWhole(request, body.pieces, start)
    else if (body.type === 'stream') await sendStream(request, body, start)
    else throw new Error('HTTP/2 cannot upgrade its protocol')
  } catch (error) {
    const isUnexpected = !signal.aborted
    signal.abort()
    stream.breakOff()
    if (isUnexpected) throw error
  }
}

function headersOf({ fields }: PlainStream): Pick<ApiRequest, 'headers' | 'rawHeaders'> {
  const headers: Record<string, string> = { host: '' }
  const rawHeaders: string[] = []
  for (const { name, value } of fields) {
    rawHeaders.push(name, value)
    if (name === ':authority' || name === 'host') headers['host'] = value
    else if (name.startsWith(':')) continue
    else if (!Object.hasOwn(headers, name)) headers[name] = value
    else if (!SINGLE.has(name)) headers[name] += `${name === 'cookie' ? ';' : ','} ${value}`
  }
  return { headers, rawHeaders }
}

/** A header of the response takes the place of the transport's own. */
function fieldsOf(
  status: number,
  own: HeaderMap,
  headers: HeaderMap,
): readonly Http2ResponseHeader[] {
  const fields: Http2ResponseHeader[] = [[':status', String(status)]]
  for (const name in own) if (headers[name] === undefined) addField(fields, name, own[name])
  for (const name in headers) addField(fields, name.toLowerCase(), headers[name])
  if (headers['date'] === undefined) fields.push(['date', dateText()])
  return fields
}

function addField(fields: Http2ResponseHeader[], name: string, values: HeaderMap[string]): void {
  if (values === undefined) return
  if (typeof values === 'string') fields.push([name, values])
  else for (const value of values) fields.push([name, value])
}

let date = { second: 0, text: '' }

function dateText(): string {
  const second = Math.floor(Date.now() / 1000)
  if (second !== date.second) date = { second, text: new Date(second * 1000).toUTCString() }
  return date.text
}
