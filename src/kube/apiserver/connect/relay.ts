import { once } from 'node:events'
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http'
import type { Duplex } from 'node:stream'
import type { HeaderMap } from '../../client/transport.ts'
import { openRequest, type DialableBackend } from './dialer.ts'
import type { RequestDeadline } from '../flow/request-deadline.ts'
import type { ApiRequest, ApiResponse, RequestBody } from '../http/message.ts'
import { streamOf } from '../http/respond.ts'

/** The hop-by-hop headers (RFC 9110, 7.6.1). */
const HOP_BY_HOP = [
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]

/** Identity claims, credentials, and headers that are meant for this server. */
const OWN = /^(x-remote-.*|impersonate-.*|authorization|host|expect|sec-websocket-protocol)$/
/** Browsers cannot set headers on a WebSocket, and send their token as a protocol. */
const TOKEN_PROTOCOL = 'base64url.bearer.authorization.k8s.io.'
const FAILURE_CHARACTERS_MAX = 50_000

/** The start of a backend's response. */
export interface BackendResponseStart {
  readonly answer: IncomingMessage
  /** The connection, if the backend has switched protocols. */
  readonly socket?: Duplex
}

/** The end-to-end headers of a message. */
function passedOn(headers: HeaderMap): HeaderMap {
  const named = String(headers['connection'] ?? '')
    .toLowerCase()
    .split(/\s*,\s*/)
  const dropped = new Set([...HOP_BY_HOP, ...named])
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !dropped.has(name)))
}

/** Whether the client asks to switch protocols. */
export function isUpgrade({ headers }: ApiRequest): boolean {
  return headers['upgrade'] !== undefined && /\bupgrade\b/i.test(headers['connection'] ?? '')
}

/** The protocols that a WebSocket client offers. Undefined for any other request. */
export function webSocketProtocols(request: ApiRequest): readonly string[] | undefined {
  const { upgrade = '', 'sec-websocket-protocol': offered = '' } = request.headers
  if (!isUpgrade(request) || upgrade.toLowerCase() !== 'websocket') return undefined
  return offered.split(/[\s,]+/).filter((name) => name !== '' && !name.startsWith(TOKEN_PROTOCOL))
}

/** The end-to-end and upgrade headers of a request, without the client's credentials. */
export function passedThrough(request: ApiRequest): Record<string, string> {
  const kept = Object.entries(passedOn(request.headers)).filter(([name]) => !OWN.test(name))
  const headers = Object.fromEntries(kept) as Record<string, string>
  if (!isUpgrade(request)) return headers
  const protocols = webSocketProtocols(request)?.join(', ')
  if (protocols) headers['sec-websocket-protocol'] = protocols
  return { ...headers, connection: 'Upgrade', upgrade: request.headers['upgrade'] ?? '' }
}

/** Sends a request, which ends with the deadline. Rejects if no response begins. */
export function exchange(
  to: DialableBackend,
  options: RequestOptions,
  deadline: RequestDeadline,
  body: RequestBody = new Uint8Array(0),
): Promise<BackendResponseStart> {
  const { promise, resolve, reject } = Promise.withResolvers<BackendResponseStart>()
  const sent = openRequest(to, options).on('error', reject)
  if (options.timeout !== undefined) {
    const late = setTimeout(() => sent.destroy(new Error('the request timed out')), options.timeout)
    deadline.onEnd(() => clearTimeout(late))
  }
  sent.once('response', (answer) => resolve({ answer }))
  sent.once('close', () => reject(new Error('the connection closed without a response')))
  if (sent.hasHeader('upgrade')) {
    sent.end().once('upgrade', (answer, socket, head) => {
      socket.on('error', () => {}).unshift(head)
      resolve({ answer, socket })
    })
  } else upload(body, sent).catch((error: unknown) => sent.destroy(error as Error))
  // This leaves an upgraded connection alone, which no longer belongs to the request.
  deadline.onEnd(() => sent.destroy())
  return promise
}

/** Passes a reply on with backpressure. If it breaks later, it breaks for the client too. */
export function responseOf(
  { answer, socket: backend }: BackendResponseStart,
  deadline: RequestDeadline,
): ApiResponse {
  const { statusCode: status = 502, headers } = answer
  if (backend !== undefined) return { status, headers, body: { type: 'upgrade', backend } }
  return { status, headers: passedOn(headers), body: streamOf(answer, deadline, true) }
}

/** Streams a request to a backend, and its response back. Rejects if that is a redirect. */
export async function relay(
  request: ApiRequest,
  deadline: RequestDeadline,
  to: DialableBackend,
  options: RequestOptions,
): Promise<ApiResponse> {
  const reply = await exchange(to, options, deadline, request.body)
  if (!isRedirect(reply.answer)) return responseOf(reply, deadline)
  throw new Error('the backend attempted to redirect this request, which is not permitted')
}

/** The start of a refusal's body. */
export async function failureText(answer: IncomingMessage): Promise<string> {
  let text = ''
  for await (const chunk of answer.setEncoding('utf8')) {
    text += chunk as string
    if (text.length > FAILURE_CHARACTERS_MAX) break
  }
  return text.trim() || `the node answered ${answer.statusCode}`
}

async function upload(body: RequestBody, sent: ClientRequest): Promise<void> {
  for await (const chunk of body instanceof Uint8Array ? [body] : body) {
    if (chunk.length === 0) continue
    // Node would send the body of a DELETE or GET without any framing.
    const isFramed = sent.headersSent || sent.hasHeader('content-length')
    if (!isFramed) sent.setHeader('transfer-encoding', 'chunked')
    if (!sent.write(chunk)) await once(sent, 'drain')
  }
  sent.end()
}

/** Redirects are refused, because clients would follow them with their credentials. */
function isRedirect({ statusCode = 0, headers }: IncomingMessage): boolean {
  return statusCode >= 300 && statusCode < 400 && headers.location !== undefined
}
