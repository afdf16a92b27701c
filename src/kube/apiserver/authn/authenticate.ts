import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { TLSSocket } from 'node:tls'
import { ApiError } from '../api-error.ts'
import type { TokenReader } from './tokens.ts'
import { accountGroups, ANONYMOUS, AUTHENTICATED, OWNER, type User } from './user.ts'

/**
 * Finds out who asks: by a certificate, else by a token. Undefined when a token is no good. Without
 * TLS it is the owner, but for web pages: throws `ApiError`.
 */
export async function authenticate(
  request: IncomingMessage,
  readToken: TokenReader,
): Promise<User | undefined> {
  const { socket, headers } = request
  if (!(socket instanceof TLSSocket)) {
    if (!isFromPage(headers)) return OWNER
    const why = 'a web page may have sent this: use https, or an address instead of a name'
    throw new ApiError('Forbidden', `forbidden without TLS: ${why}`)
  }
  const known = byCertificate(socket)
  if (known !== undefined) return known
  const [, token] = /^bearer +(\S+)$/i.exec(headers.authorization ?? '') ?? []
  return token === undefined ? ANONYMOUS : readToken(token)
}

/**
 * Browsers say where a page that writes is from. They keep answers from it unless its own name
 * leads here (DNS rebinding), which has a dot in it.
 */
function isFromPage({ origin, host = '' }: IncomingHttpHeaders): boolean {
  const name = host.replace(/:\d*$/, '')
  return origin !== undefined || (name.includes('.') && isIP(name) === 0)
}

/** The subject of a certificate that our authority has signed: its name, and its groups. */
function byCertificate(socket: TLSSocket): User | undefined {
  if (!socket.authorized) return undefined
  const { subject } = socket.getPeerCertificate()
  if (subject?.CN === undefined) return undefined
  // Of several organisations Node makes a list, whatever its types say.
  const groups = [subject.O ?? []].flat() as readonly string[]
  return { name: [subject.CN].flat()[0] ?? '', groups: [...groups, AUTHENTICATED] }
}

const EXTRA = 'impersonate-extra-'

/** As whom somebody wants to be treated; undefined when he is content with himself. */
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
