import { once } from 'node:events'
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http'
import { deferred } from '../../../base/index.ts'
import type { HeaderMap } from '../../client/transport.ts'
import { openRequest, type Backend } from '../connect/dialer.ts'
import type { Deadline } from '../flow/deadline.ts'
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

/** The end-to-end headers of a message. */
function passedOn(headers: HeaderMap): HeaderMap {
  const named = String(headers['connection'] ?? '')
    .toLowerCase()
    .split(/\s*,\s*/)
  const dropped = new Set([...HOP_BY_HOP, ...named])
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !dropped.has(name)))
}

/** The end-to-end headers of a request, plus those of a protocol upgrade. */
export function passedThrough({ headers }: ApiRequest): HeaderMap {
  const { upgrade, connection = '' } = headers
  const isUpgrade = upgrade !== undefined && /\bupgrade\b/i.test(connection)
  return isUpgrade ? { ...passedOn(headers), connection: 'Upgrade', upgrade } : passedOn(headers)
}

/**
 * Streams a request to a backend and its response back, with backpressure and without buffering.
 * Rejects if no response begins. A response that breaks later breaks for the client too.
 */
export function relay(
  request: ApiRequest,
  deadline: Deadline,
  to: Backend,
  options: RequestOptions,
): Promise<ApiResponse> {
  const { promise, resolve, reject } = deferred<ApiResponse>()
  const sent = openRequest(to, options).on('error', reject)
  if (options.timeout !== undefined) {
    const late = setTimeout(() => sent.destroy(new Error('the request timed out')), options.timeout)
    deadline.onEnd(() => clearTimeout(late))
  }
  sent.once('response', (answer) => {
    const body = streamOf(answer, deadline, true)
    const status = answer.statusCode ?? 502
    if (!isRedirect(answer)) resolve({ status, headers: passedOn(answer.headers), body })
    else reject(new Error('the backend attempted to redirect this request, which is not permitted'))
  })
  if (sent.hasHeader('upgrade')) {
    sent.end().once('upgrade', ({ headers }, backend, head) => {
      backend.on('error', () => {}).unshift(head)
      resolve({ status: 101, headers, body: { type: 'upgrade', backend } })
    })
  } else upload(request.body, sent).catch((error: unknown) => sent.destroy(error as Error))
  // This leaves an upgraded connection alone, which no longer belongs to the request.
  deadline.onEnd(() => sent.destroy())
  return promise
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
