import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { TLSSocket } from 'node:tls'
import { HttpRefusal } from './messages.ts'

const PAGE_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "connect-src 'self'",
  // The terminal and the editor write style elements.
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self' data:",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
]

/** The headers of every response. */
export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'content-security-policy': PAGE_POLICY.join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
}

/**
 * Refuses a host name that another site may have pointed at this address (DNS rebinding). Any port
 * is accepted, so that a tunnel works.
 */
export function checkHost({ headers, socket }: IncomingMessage): void {
  const [, bracketed, plain] =
    /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::\d+)?$/i.exec(headers.host ?? '') ?? []
  const name = (bracketed ?? plain ?? '').toLowerCase()
  if (name === 'localhost' || isIP(name) !== 0) return
  const certificate = socket instanceof TLSSocket ? socket.getX509Certificate() : undefined
  if (name !== '' && certificate?.checkHost(name) !== undefined) return
  const advice = 'address the console as localhost, by IP address, or by a name in its certificate'
  throw new HttpRefusal(403, advice)
}

/** Refuses a request that a browser sends for a page of another origin, such as another port. */
export function checkOrigin({ headers, socket }: IncomingMessage): void {
  const own = `${socket instanceof TLSSocket ? 'https' : 'http'}://${headers.host}`
  // A browser names no origin in a plain GET, but says whether it is this one.
  const { origin = own, 'sec-fetch-site': site = 'same-origin' } = headers
  if (origin === own && (site === 'same-origin' || site === 'none')) return
  throw new HttpRefusal(403, 'requests from other sites are refused')
}
