import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { TLSSocket } from 'node:tls'
import { ApiError } from '../api-error.ts'
import type { TokenReader } from './tokens.ts'
import { accountGroups, ANONYMOUS, AUTHENTICATED, OWNER, type User } from './user.ts'

/**
 * Identifies the user by client certificate, or else by bearer token. Undefined for an invalid
 * token. Without TLS every client is `OWNER`, except that a request which may come from a web page
 * throws `ApiError`.
 */
export async function authenticate(
  request: IncomingMessage,
  readToken: TokenReader,
): Promise<User | undefined> {
  const { socket, headers } = request
  if (!(socket instanceof TLSSocket)) {
    if (!isFromPage(headers)) return OWNER
    const why = 'the request may come from a web page; use https, or an IP address as the host'
    throw new ApiError('Forbidden', `forbidden without TLS: ${why}`)
  }
  const known = byCertificate(socket)
  if (known !== undefined) return known
  const [, token] = /^bearer +(\S+)$/i.exec(headers.authorization ?? '') ?? []
  return token === undefined ? ANONYMOUS : readToken(token)
}

/**
 * Browsers send `Origin` with cross-site writes. A page can read responses only through DNS
 * rebinding, and then `Host` is its own dotted name.
 */
function isFromPage({ origin, host = '' }: IncomingHttpHeaders): boolean {
  const name = host.replace(/:\d*$/, '')
  return origin !== undefined || (name.includes('.') && isIP(name) === 0)
}

/** The user of a verified client certificate: CN is the name, and each O is a group. */
function byCertificate(socket: TLSSocket): User | undefined {
  if (!socket.authorized) return undefined
  const { subject } = socket.getPeerCertificate()
  if (subject?.CN === undefined) return undefined
  // Node returns an array for a repeated attribute, contrary to its types.
  const groups = [subject.O ?? []].flat() as readonly string[]
  return { name: [subject.CN].flat()[0] ?? '', groups: [...groups, AUTHENTICATED] }
}

const EXTRA = 'impersonate-extra-'

/** The user in the `Impersonate-*` headers; undefined if there are none. */
export function impersonated(headers: IncomingHttpHeaders): User | undefined {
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

function textOf(value: string | readonly string[] | undefined): string {
  return listOf(value)[0] ?? ''
}

/** Node joins headers that come more than once. */
function listOf(value: string | readonly string[] | undefined): readonly string[] {
  const texts = typeof value === 'string' ? value.split(', ') : (value ?? [])
  return texts.filter((one) => one !== '')
}
