import type { IncomingMessage, ServerResponse } from 'node:http'
import { factsOf } from '../../../rpc/index.ts'
import { text, type MemberHttpResponse } from './answer.ts'

const LOCAL_ORIGIN = /^https?:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/
const FOREIGN_PAGE =
  'Only web pages on localhost, and those that --cors names, may call this member.\n'

/** Access control for HTTP on the client URLs. The names follow etcd's flags. */
export interface HttpAccessPolicy {
  /** The allowed origins. `*` or an empty list allows any. */
  readonly cors: readonly string[]
  /** The allowed Host headers for requests without TLS. `*` or an empty list allows any. */
  readonly hostWhitelist: readonly string[]
  /** Refuses pages of other origins than localhost and `cors`, whose POST would still act. */
  readonly isLocalOriginsOnly?: boolean
  /** Whether client certificates currently identify users. As in etcd, the gateway ignores them. */
  readonly certificateNames?: () => boolean
}

/**
 * Sets the CORS headers and answers preflight requests. Refuses an unknown Host, which stops DNS
 * rebinding. Returns undefined if the request should proceed.
 */
export function admit(
  access: HttpAccessPolicy,
  request: IncomingMessage,
  response: ServerResponse,
): MemberHttpResponse | undefined {
  if (!isKnownHost(access, request)) return text(421, unknownHost(hostOf(request)))
  if (isForeignPage(access, request)) return text(403, FOREIGN_PAGE)
  const { cors } = access
  const { origin = '' } = request.headers
  const allowed = takes(cors, '*') ? '*' : takes(cors, origin) ? origin : undefined
  if (allowed !== undefined) {
    response.setHeader('access-control-allow-methods', 'POST, GET, OPTIONS, PUT, DELETE')
    response.setHeader('access-control-allow-origin', allowed)
    response.setHeader('access-control-allow-headers', 'accept, content-type, authorization')
  }
  return request.method === 'OPTIONS' ? text(200, '') : undefined
}

/**
 * Whether the Host header is allowed. Over TLS any is, since the client verified the certificate.
 */
export function isKnownHost(
  { hostWhitelist }: HttpAccessPolicy,
  request: IncomingMessage,
): boolean {
  return factsOf(request.socket).encrypted === true || takes(hostWhitelist, hostOf(request))
}

/** Checks a websocket's Origin, which browsers do not restrict. A request without one passes. */
export function isKnownOrigin(access: HttpAccessPolicy, request: IncomingMessage): boolean {
  const { origin } = request.headers
  return origin === undefined || (takes(access.cors, origin) && !isForeignPage(access, request))
}

/**
 * As in etcd, refuses a gateway client whose certificate has a common name that would be ignored.
 */
export function refuseName({ certificateNames }: HttpAccessPolicy, request: IncomingMessage) {
  const { commonName } = factsOf(request.socket)
  if (commonName === undefined || certificateNames?.() !== true) return undefined
  return text(400, `${NAME_IGNORED}\n`)
}

const NAME_IGNORED =
  'CommonName of client sending a request against gateway will be ignored and not used as expected'

function isForeignPage(
  { cors, isLocalOriginsOnly }: HttpAccessPolicy,
  { headers }: IncomingMessage,
): boolean {
  const { origin } = headers
  if (isLocalOriginsOnly !== true || origin === undefined) return false
  return !LOCAL_ORIGIN.test(origin) && !cors.includes(origin)
}

function hostOf({ headers }: IncomingMessage): string {
  return (headers.host ?? '').replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
}

function takes(list: readonly string[], item: string): boolean {
  return list.length === 0 || list.includes('*') || list.includes(item)
}

function unknownHost(host: string): string {
  return `The Host header ${JSON.stringify(host)} is not allowed. This check protects against DNS rebinding
(CVE-2018-5702). Connect over TLS, which accepts any host name, or allow this one with:
--host-whitelist ${JSON.stringify(host)}
`
}
