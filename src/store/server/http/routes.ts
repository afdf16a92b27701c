import { API_VERSION } from '../version.ts'
import { json, notFound, onlyGet, text, type MemberHttpResponse } from './answer.ts'
import {
  health,
  LIVE_CHECKS,
  READY_CHECKS,
  runChecks,
  type MemberHealthCheck,
  type HealthCheckSource,
} from './health-checks.ts'
import type { HealthCheckGroup, MemberMetricsRegistry } from './metrics.ts'

/** What the routes read from. */
export interface HttpRouteSources {
  readonly member: HealthCheckSource
  readonly metrics: MemberMetricsRegistry
}

interface HttpRouteRequest {
  readonly target: HttpRouteSources
  readonly query: URLSearchParams
  readonly signal: AbortSignal
}

type HttpRouteHandler = (ask: HttpRouteRequest) => MemberHttpResponse | Promise<MemberHttpResponse>

const ROUTES: ReadonlyMap<string, HttpRouteHandler> = new Map([
  ['/health', answerHealth],
  ['/version', answerVersion],
  ['/metrics', answerMetrics],
  ...checkRoutes('livez', LIVE_CHECKS),
  ...checkRoutes('readyz', READY_CHECKS),
])

/** Serves a request with etcd's status codes, bodies and content types. */
export async function answer(
  target: HttpRouteSources,
  verb: string,
  { pathname, searchParams: query }: URL,
  signal: AbortSignal,
): Promise<MemberHttpResponse> {
  const route = ROUTES.get(pathname)
  if (route === undefined) return notFound()
  // etcd serves metrics for any method, and some monitors use HEAD.
  if (verb !== 'GET' && route !== answerMetrics) return onlyGet()
  return route({ target, query, signal })
}

async function answerHealth({
  target,
  query,
  signal,
}: HttpRouteRequest): Promise<MemberHttpResponse> {
  const serializable = query.get('serializable') === 'true'
  const excluded = new Set(query.getAll('exclude'))
  const { healthy, reason } = await health(target.member, excluded, serializable, signal)
  target.metrics.noteHealth(healthy)
  const body = JSON.stringify({ health: String(healthy), reason })
  return healthy ? text(200, body) : text(503, `${body}\n`)
}

function answerVersion({ target }: HttpRouteRequest): MemberHttpResponse {
  const agreed = target.member.clusterVersion()
  return json({
    etcdserver: API_VERSION,
    etcdcluster: agreed ?? 'not_decided',
    storage: agreed ?? 'unknown',
  })
}

async function answerMetrics({
  target: { metrics },
}: HttpRouteRequest): Promise<MemberHttpResponse> {
  return { status: 200, type: metrics.contentType, body: await metrics.text() }
}

/** Routes for a group of checks, which honors `exclude`, and for each single check. */
function checkRoutes(
  type: HealthCheckGroup,
  checks: readonly MemberHealthCheck[],
): readonly [string, HttpRouteHandler][] {
  const all: HttpRouteHandler = (ask) => {
    const excluded = new Set(ask.query.getAll('exclude'))
    const chosen = checks.filter(({ name }) => !excluded.has(name))
    return answerChecks(ask, type, chosen)
  }
  return [
    [`/${type}`, all],
    ...checks.map((check): [string, HttpRouteHandler] => [
      `/${type}/${check.name}`,
      (ask) => answerChecks(ask, type, [check]),
    ]),
  ]
}

async function answerChecks(
  { target, query, signal }: HttpRouteRequest,
  type: HealthCheckGroup,
  checks: readonly MemberHealthCheck[],
): Promise<MemberHttpResponse> {
  const results = await runChecks(checks, target.member, signal)
  const lines = results.map(({ name, failure }) => {
    target.metrics.noteCheck(type, name, failure === undefined)
    return failure === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${failure}\n`
  })
  const healthy = results.every(({ failure }) => failure === undefined)
  // etcd ends its list of failures with an empty line.
  if (!healthy) return text(503, `${lines.join('')}\n`)
  return text(200, query.has('verbose') ? `${lines.join('')}ok\n` : 'ok\n')
}
