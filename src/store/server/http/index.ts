/**
 * server/http: a member's plain HTTP endpoints.
 *
 * Serves etcd's two styles of health check, `/version`, Prometheus metrics under etcd's names and
 * the debug pages, and routes `/v3/` to the gateway. Invariants: a health result is computed for
 * each request; the number of series does not grow with the data or with client input. Its own
 * endpoints must never change the member, or expose a value or a user's name. They show a key's
 * prefix only if their callers may read all keys.
 */
export type { HttpAccessPolicy } from './access.ts'
export type { BackupMetrics } from './backup-metrics.ts'
export { CallTraces } from './call-traces.ts'
export { debugPages } from './debug-pages.ts'
export { startHttpServer, type HttpServer } from './http-server.ts'
export { HttpEndpoints, type HttpEndpointsOptions } from './http-endpoints.ts'
export { createMetrics, type FeatureGateStatus, type MemberMetricsRegistry } from './metrics.ts'
export { countCalls, type CallStatsByMethod } from './observe.ts'
export type { CertificateLife } from './certificate-metrics.ts'
