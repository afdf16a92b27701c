import { unlessThrown } from '../../../../base/index.ts'
import { parseAddress } from '../../../../base/net/addresses.ts'
import { CelError } from '../errors.ts'
import { CelBuiltMap } from '../run/maps.ts'
import { CelOpaque } from '../run/values.ts'
import { forTypes, type CelLibrary } from './overload.ts'

interface CelUrlParts {
  readonly scheme: string
  /** Includes the port. */
  readonly host: string
  readonly path: string
  readonly query: string
}

const TYPE = 'kubernetes.URL'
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
function parseUrl(text: string): CelUrlParts {
  const fail = (why: string): never => {
    throw new CelError(`parse ${JSON.stringify(text)}: ${why}`)
  }
  if (/[^ -~\P{ASCII}]/u.test(text)) {
    fail('net/url: invalid control character in URL')
  }
  if (text === '') fail('empty url')
  if (text.startsWith(':')) fail('missing protocol scheme')
  const [, scheme = '', rest = '', query = ''] = WHOLE.exec(text) ?? []
  if (!rest.startsWith('/')) {
    if (scheme === '' && text !== '*') fail('invalid URI for request')
    return { scheme: scheme.toLowerCase(), host: '', path: '', query }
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
  return { scheme: scheme.toLowerCase(), host, path, query }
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

/** Why a string is not a URL; undefined if it is one. */
export function urlProblem(text: string): string | undefined {
  try {
    parseUrl(text)
    return undefined
  } catch (error) {
    if (error instanceof CelError) return error.message
    throw error
  }
}

/** Drops the fragment; the URL must be valid both with and without it. */
function url(text: string): CelOpaque<CelUrlParts> {
  const why = urlProblem(text)
  if (why !== undefined) throw new CelError(`URL parse error during conversion from string: ${why}`)
  const identity = text.replace(/^[a-z]+:/i, (scheme) => scheme.toLowerCase())
  return new CelOpaque(TYPE, identity, parseUrl(text.split('#', 1)[0] ?? ''))
}

function hostname({ data: { host } }: CelOpaque<CelUrlParts>): string {
  return host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
}

function escapedPath({ data: { path } }: CelOpaque<CelUrlParts>): string {
  if (PLAIN_PATH.test(path)) return path
  return encodeURIComponent(unescaped(path) ?? path)
    .replace(/%(?:24|26|2B|2C|2F|3A|3B|3D|40)/g, decodeURIComponent)
    .replace(/[!'()*]/g, (letter) => `%${letter.charCodeAt(0).toString(16).toUpperCase()}`)
}

/** Returns undefined for a malformed escape. */
function unescaped(text: string): string | undefined {
  return unlessThrown(() => decodeURIComponent(text))
}

function queryOf({ data: { query } }: CelOpaque<CelUrlParts>): CelBuiltMap {
  const found = new CelBuiltMap()
  for (const pair of query.split('&')) {
    if (pair === '' || pair.includes(';')) continue
    const [, ...parts] = /^([^=]*)=?(.*)$/s.exec(pair) ?? []
    const [key, value] = parts.map((part) => unescaped(part.replaceAll('+', ' ')))
    if (key === undefined || value === undefined) continue
    const values = (found.get(key) ?? []) as string[]
    values.push(value)
    found.set(key, values)
  }
  return found
}

/** Kubernetes' URL library. */
export function urls(): CelLibrary {
  return forTypes(TYPE, {
    'url(string): $': url,
    'isURL(string): bool': (text: string) => urlProblem(text) === undefined,
    '$.getScheme(): string': ({ data }: CelOpaque<CelUrlParts>) => data.scheme,
    '$.getHost(): string': ({ data }: CelOpaque<CelUrlParts>) => data.host,
    '$.getHostname(): string': hostname,
    '$.getPort(): string': ({ data }: CelOpaque<CelUrlParts>) =>
      /:(\d*)$/.exec(data.host)?.[1] ?? '',
    '$.getEscapedPath(): string': escapedPath,
    '$.getQuery(): map<string, list<string>>': queryOf,
  })
}
