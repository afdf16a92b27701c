import type { IncomingMessage, ServerResponse } from 'node:http'
import { request as open, type RequestOptions } from 'node:https'
import type { Duplex } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { deferred } from '../../../base/index.ts'

/** What is said of one connection, and not of what is sent over it (RFC 9110, 7.6.1). */
const OF_CONNECTION = [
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

/** The headers of a message that are for whoever gets it in the end. */
export function passedOn({ headersDistinct: headers }: IncomingMessage): Headers {
  const named = (headers['connection'] ?? [])
    .join()
    .toLowerCase()
    .split(/\s*,\s*/)
  const dropped = new Set([...OF_CONNECTION, ...named])
  const kept = Object.entries(headers).filter(([name]) => !dropped.has(name))
  return Object.fromEntries(kept) as Headers
}

/** The same, for who is asked to speak another protocol; that is between him and the client. */
export function passedThrough(request: IncomingMessage): Headers {
  const { upgrade } = request.headersDistinct
  const headers = passedOn(request)
  return upgrade === undefined ? headers : { ...headers, connection: ['Upgrade'], upgrade }
}

/** Clients would follow it with what they show only to us. */
function leadsElsewhere({ statusCode = 0, headers }: IncomingMessage): boolean {
  return statusCode >= 300 && statusCode < 400 && headers.location !== undefined
}

/**
 * Passes a request on and its answer back, each piece when the other side takes it, so that nothing
 * is kept here. Rejects while no answer has begun; one that breaks off later does so for the client
 * too.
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
    // Nobody reads the rest of what was answered before it was all there.
    if (!request.complete) response.shouldKeepAlive = false
  })
  if (answer === undefined) return
  if (leadsElsewhere(answer)) {
    sent.destroy()
    throw new Error('the backend attempted to redirect this request, which is not permitted')
  }
  response.writeHead(answer.statusCode ?? 502, passedOn(answer) as Record<string, string[]>)
  // A watch may have nothing to tell for long.
  response.flushHeaders()
  await pipeline(answer, response).catch(() => response.destroy())
}

/** From now on each side has what the other sends, until one of them ends. */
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
