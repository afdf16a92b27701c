import type { CelLibrary } from './library.ts'
import { parseAddress } from '../../api/addresses.ts'

/** CEL's URL type. */
class Url {
  readonly scheme: string
  /** Includes the port. */
  readonly host: string
  readonly path: string
  readonly query: string

  constructor(scheme: string, host: string, path: string, query: string) {
    this.scheme = scheme
    this.host = host
    this.path = path
    this.query = query
  }
}

const WHOLE = /^(?:([a-z][a-z0-9+.-]*):)?([^?]*)\??(.*)$/is
const AUTHORITY = /^\/\/([^/]*)(.*)$/s
const USER = /^[\w\-.:~!$&'()*+,;=%@]*$/
const HOST = /^(?:[\w\-.~!$&'()*+,;=:<>"]|\P{ASCII}|%25|%[89a-f][0-9a-f])*$/iu
const BAD_ESCAPE = /%(?![0-9a-f]{2})/i
const PLAIN_PATH = /^[\w\-.~!$&'()*+,;=:@/%[\]]*$/

/**
 * Parses an absolute URL or absolute path like Go's `ParseRequestURI`, which defines validity in
 * Kubernetes. Throws if invalid.
 */
export function parseUrl(text: string): Url {
  const fail = (why: string): never => {
    throw new Error(`parse ${JSON.stringify(text)}: ${why}`)
  }
  if (Array.from(text).some((letter) => letter < ' ' || letter === '\u007F')) {
    fail('net/url: invalid control character in URL')
  }
  if (text === '') fail('empty url')
  if (text.startsWith(':')) fail('missing protocol scheme')
  const [, scheme = '', rest = '', query = ''] = WHOLE.exec(text) ?? []
  if (!rest.startsWith('/')) {
    if (scheme === '' && text !== '*') fail('invalid URI for request')
    return new Url(scheme.toLowerCase(), '', '', query)
  }
  const [, authority = '', path = rest] = scheme === '' ? [] : (AUTHORITY.exec(rest) ?? [])
  const user = authority.slice(0, Math.max(0, authority.lastIndexOf('@')))
  const host = authority.slice(authority.lastIndexOf('@') + 1)
  if (!USER.test(user)) fail('net/url: invalid userinfo')
  if (!isHost(host, /^https?$/i.test(scheme))) fail(`invalid host ${JSON.stringify(host)}`)
  const escape = BAD_ESCAPE.exec(path)
  if (escape !== null) {
    fail(`invalid URL escape ${JSON.stringify(path.slice(escape.index, escape.index + 3))}`)
  }
  return new Url(scheme.toLowerCase(), host, path, query)
}

/** For http and https only a port may follow a colon. Other schemes may list several hosts. */
function isHost(text: string, isWeb: boolean): boolean {
  const [, inside, behind = ''] = /^\[([^\]]*)\](.*)$/.exec(text) ?? []
  if (inside !== undefined) {
    const family = parseAddress(inside.replace(/%25.*$/, ''))?.family
    return family === 'IPv6' && /^(?::\d*)?$/.test(behind)
  }
  const colon = isWeb ? text.indexOf(':') : text.lastIndexOf(':')
  return HOST.test(text) && (colon < 0 || /^:\d*$/.test(text.slice(colon)))
}

/** Drops the fragment; the URL must be valid both with and without it. */
function url(text: string): Url {
  parseUrl(text)
  return parseUrl(text.split('#', 1)[0] ?? '')
}

function isUrl(text: string): boolean {
  try {
    return parseUrl(text) !== undefined
  } catch {
    return false
  }
}

function hostname({ host }: Url): string {
  return host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
}

function escapedPath({ path }: Url): string {
  if (PLAIN_PATH.test(path)) return path
  return encodeURIComponent(unescaped(path) ?? path)
    .replace(/%(?:24|26|2B|2C|2F|3A|3B|3D|40)/g, decodeURIComponent)
    .replace(/[!'()*]/g, (letter) => `%${letter.charCodeAt(0).toString(16).toUpperCase()}`)
}

/** Returns undefined for a malformed escape. */
function unescaped(text: string): string | undefined {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined
  }
}

function queryOf({ query }: Url): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>()
  for (const pair of query.split('&')) {
    if (pair === '' || pair.includes(';')) continue
    const [, ...parts] = /^([^=]*)=?(.*)$/s.exec(pair) ?? []
    const [key, value] = parts.map((part) => unescaped(part.replaceAll('+', ' ')))
    if (key !== undefined && value !== undefined) found.set(key, [...(found.get(key) ?? []), value])
  }
  return found
}

/** Kubernetes' URL library. */
export const urls: CelLibrary = {
  types: { URL: Url },
  functions: {
    'url(string): URL': url,
    'isURL(string): bool': isUrl,
    'URL.getScheme(): string': ({ scheme }: Url) => scheme,
    'URL.getHost(): string': ({ host }: Url) => host,
    'URL.getHostname(): string': hostname,
    'URL.getPort(): string': ({ host }: Url) => /:(\d*)$/.exec(host)?.[1] ?? '',
    'URL.getEscapedPath(): string': escapedPath,
    'URL.getQuery(): map<string, list<string>>': queryOf,
  },
  operators: {
    'URL == URL': (a: Url, b: Url) => Object.values(a).join('\n') === Object.values(b).join('\n'),
  },
}
