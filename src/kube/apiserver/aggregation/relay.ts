import type { IncomingMessage, ServerResponse } from 'node:http'
import { request as open, type RequestOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { deferred } from '../../../base/index.ts'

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

/** Headers with all their values. */
export type Headers = Readonly<Record<string, readonly string[]>>

/** The end-to-end headers of a message. */
export function passedOn({ headersDistinct: headers }: IncomingMessage): Headers {
  const named = (headers['connection'] ?? [])
    .join()
    .toLowerCase()
    .split(/\s*,\s*/)
  const dropped = new Set([...HOP_BY_HOP, ...named])
  const kept = Object.entries(headers).filter(([name]) => !dropped.has(name))
  return Object.fromEntries(kept) as Headers
}

/** The end-to-end headers of a request, plus those of a protocol upgrade. */
export function passedThrough(request: IncomingMessage): Headers {
  const { upgrade } = request.headersDistinct
  const headers = passedOn(request)
  return upgrade === undefined ? headers : { ...headers, connection: ['Upgrade'], upgrade }
}

/** Redirects are refused, because clients would follow them with their credentials. */
function isRedirect({ statusCode = 0, headers }: IncomingMessage): boolean {
  return statusCode >= 300 && statusCode < 400 && headers.location !== undefined
}

/**
 * Streams a request to a backend and its response back, with backpressure and without buffering.
 * Rejects if no response begins. A response that breaks later breaks for the client too.
 */
export async function relay(
  request: IncomingMessage,
  response: ServerResponse,
  options: RequestOptions,
): Promise<void> {
  const answered = deferred<IncomingMessage | undefined>()
  const sent = open(options, answered.resolve).on('error', answered.reject)
  response.once('close', () => sent.destroy())
  if (request.headers.upgrade === undefined) request.pipe(sent)
  else {
    sent.once('upgrade', (answer, socket, head) => {
      join(request, answer, socket, head)
      answered.resolve(undefined)
    })
    sent.end()
  }
  const answer = await answered.promise.finally(() => {
    // The rest of the request body stays unread, so the connection cannot be reused.
    if (!request.complete) response.shouldKeepAlive = false
  })
  if (answer === undefined) return
  if (isRedirect(answer)) {
    sent.destroy()
    throw new Error('the backend attempted to redirect this request, which is not permitted')
  }
  response.writeHead(answer.statusCode ?? 502, passedOn(answer) as Record<string, string[]>)
  // A watch may have no event for a long time.
  response.flushHeaders()
  await pipeline(answer, response).catch(() => response.destroy())
}

/** Completes an upgrade, and pipes the two connections together until one closes. */
function join(request: IncomingMessage, answer: IncomingMessage, far: Duplex, head: Buffer): void {
  const near = request.socket
  const lines = [`HTTP/1.1 ${answer.statusCode} ${answer.statusMessage}`]
  for (let at = 0; at < answer.rawHeaders.length; at += 2) {
    lines.push(answer.rawHeaders.slice(at, at + 2).join(': '))
  }
  near.write(`${lines.join('\r\n')}\r\n\r\n`)
  far.unshift(head)
  void pipeline(near, far, near).catch(() => undefined)
}
