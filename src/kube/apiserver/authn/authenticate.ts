import { isIP } from 'node:net'
import { ApiError } from '../api-error.ts'
import type { ApiRequest, RequestHeaders } from '../http/message.ts'
import type { TokenReader } from './tokens.ts'
import { accountGroups, ANONYMOUS, AUTHENTICATED, OWNER, type User } from './user.ts'

/**
 * Identifies the user by client certificate, or else by bearer token. Undefined for an invalid
 * token. Without TLS every client is `OWNER`, except that a request which may come from a web page
 * throws `ApiError`.
 */
export async function authenticate(
  { peer, headers }: ApiRequest,
  readToken: TokenReader,
): Promise<User | undefined> {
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

const EXTRA = 'impersonate-extra-'

/** The user in the `Impersonate-*` headers; undefined if there are none. */
export function impersonated(headers: RequestHeaders): User | undefined {
  const name = textOf(headers['impersonate-user'])
  const groups = listOf(headers['impersonate-group'])
  const uid = textOf(headers['impersonate-uid'])
  const extra = Object.entries(headers)
    .filter(([key]) => key.startsWith(EXTRA))
    .map(([key, value]) => [decodeURIComponent(key.slice(EXTRA.length)), listOf(value)] as const)
  if (name === '' && groups.length === 0 && uid === '' && extra.length === 0) return undefined
  const isKnown = name !== ANONYMOUS.name
  const [, namespace] = /^system:serviceaccount:([^:]+):[^:]+$/.exec(name) ?? []
  const own = groups.length > 0 || namespace === undefined ? groups : accountGroups(namespace)
  const all = new Set([...own, ...(isKnown ? [AUTHENTICATED] : ANONYMOUS.groups)])
  return { name, uid, groups: [...all], extra: Object.fromEntries(extra) }
}

function textOf(value: string | undefined): string {
  return listOf(value)[0] ?? ''
}

/** The values of a header that may be repeated. */
function listOf(value: string | undefined): readonly string[] {
  return value?.split(', ').filter((one) => one !== '') ?? []
}
