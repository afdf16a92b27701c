import { isIP } from 'node:net'
import { ApiError } from '../api-error.ts'
import type { ApiRequest, RequestHeaders } from '../http/message.ts'
import type { TokenAuthenticator } from './service-account-token-issuer.ts'
import { ANONYMOUS, OWNER, type ApiUser } from './user.ts'

/**
 * Identifies the user by client certificate, or else by bearer token. Undefined for an invalid
 * token. Without TLS every client is `OWNER`, except that a request which may come from a web page
 * throws `ApiError`.
 */
export async function authenticate(
  { peer, headers }: ApiRequest,
  readToken: TokenAuthenticator,
): Promise<ApiUser | undefined> {
  if (peer.type === 'identified') return peer.user
  if (peer.type === 'insecure') {
    if (!isFromPage(headers)) return OWNER
    const why = 'the request may come from a web page; use https, or an IP address as the host'
    throw new ApiError('Forbidden', `forbidden without TLS: ${why}`)
  }
  const [, token] = /^bearer +(\S+)$/i.exec(headers['authorization'] ?? '') ?? []
  return token === undefined ? ANONYMOUS : readToken(token)
}

/**
 * Browsers send `Origin` with cross-site writes. A page can read responses only through DNS
 * rebinding, and then `Host` is its own dotted name.
 */
function isFromPage({ origin, host = '' }: RequestHeaders): boolean {
  const name = host.replace(/:\d*$/, '')
  return origin !== undefined || (name.includes('.') && isIP(name) === 0)
}
