import { unescape } from 'node:querystring'
import { byPrecedence } from '../../gateway-api/matches.ts'
import type { HostMatch, PathMatch, Route } from '../../haproxy/model.ts'
import type { Annotated } from './annotations.ts'

/** What an Ingress does with the requests of a path, or as a default backend. */
export interface Handling {
  readonly action: Route['action']
  readonly toHttps?: Annotated['toHttps']
  /** Whether some clients must not reach the backend. */
  readonly isGuarded?: boolean
}

/** A route of the Ingresses' proxy, before it is known which port it serves. '' is any host. */
export interface Entry extends Handling {
  readonly host: string
  readonly path?: PathMatch
  /** The path whose place it takes in the order, if it stands for one that cannot be matched. */
  readonly ranksAs?: string
}

const TO_HTTPS = { type: 'redirect', status: 308, scheme: 'https' } as const
const BAD_REQUEST = { type: 'respond', status: 400 } as const
/** A path that cannot be decoded, or whose `..;` a servlet container takes for `..`. */
const GARBLED = {
  type: 'pattern',
  value: '.*%(?:00|(?![0-9a-f]{2}))|.*/(?:[.]|%2e)(?:[.]|%2e)(?:;|%3b)',
} as const
/** A CA asks for this path in plain text, before there is a certificate. */
const ACME_PATH = '/.well-known/acme-challenge'

/**
 * The routes of one port, in order. `hasCertificate` is given for the port without TLS. A host with
 * a guard compares paths as its servers do, or `/%61dmin` would pass by the guard of `/admin`.
 */
export function routesOf(
  entries: readonly Entry[],
  hasCertificate?: (host: string) => boolean,
): readonly Route[] {
  const guarded = new Set(entries.filter((one) => one.isGuarded).map(({ host }) => host))
  const routes = entries.map(({ host, path, ranksAs, action, toHttps }) => {
    const isMoved =
      hasCertificate !== undefined &&
      (toHttps === 'always' || (toHttps === 'withCertificate' && hasCertificate(host))) &&
      path?.value.startsWith(ACME_PATH) !== true
    const match = {
      host: hostMatchOf(host),
      path: path && guarded.has(host) ? decoded(path) : path,
    }
    const ranked =
      path && ranksAs !== undefined ? { ...match, path: { ...path, value: ranksAs } } : match
    return { route: { match, action: isMoved ? TO_HTTPS : action }, match: ranked }
  })
  const refusals = [...guarded].map((host): Route => {
    return { match: { host: hostMatchOf(host), path: GARBLED }, action: BAD_REQUEST }
  })
  const ordered = routes.toSorted(byPrecedence).map(({ route }) => route)
  return [...refusals, ...ordered].toSorted((a, b) =>
    byPrecedence({ match: { host: a.match.host } }, { match: { host: b.match.host } }),
  )
}

function decoded(path: PathMatch): PathMatch {
  const value =
    path.type === 'pattern'
      ? path.value
      : unescape(path.value.replaceAll('%00', '%2500')).replace(/;[^/]*/g, '')
  return { ...path, value, isDecoded: true }
}

/** The wildcard of an Ingress stands for exactly one label. */
function hostMatchOf(host: string): HostMatch | undefined {
  if (host === '') return undefined
  return host.startsWith('*.')
    ? { type: 'child', name: host.slice(2) }
    : { type: 'exact', name: host }
}
