/**
 * The Kubernetes API server, on any etcd v3.
 *
 * - `api-request-pipeline.ts` turns a plain request into a plain response. `transport/` connects it
 *   to HTTP/1.1, HTTP/2 and in-memory clients, and `flow/` bounds requests in number and in time.
 * - `http/` parses requests and writes responses; `authn/`, `authz/` and `pki/` secure them,
 *   and `audit/` logs them.
 * - `verbs/` has the handlers. Every write takes the path in `write/`, through `merge/` (patches
 *   and server-side apply), `registry/` (per-kind preparation), `admission/`, `validation/` and
 *   `allocation/` (Service IPs and node ports). `kind-rules/` has the hooks of single kinds on it.
 * - `storage/` writes by compare-and-swap, and holds the watch cache.
 * - `crd/` and `cel/` serve custom resources; `aggregation/` proxies to extension servers.
 * - `connect/` relays logs, exec, port-forward and the proxies to nodes and pods.
 * - `resource-metrics/` serves metrics.k8s.io from the stats of the nodes' agents.
 * - `tables/` prints for `kubectl get`; `openapi/` serves discovery and schemas.
 *
 * Every object has one canonical form, so a write that changes nothing is detected and skipped. The
 * store is reached only through the etcd client.
 */
export { readRanges, type ServiceIpAndPortRanges } from './allocation/service-ranges.ts'
export { createApiServer, type ApiServer, type ApiServerOptions } from './create-api-server.ts'
export type { ApiRequestPipeline } from './api-request-pipeline.ts'
export type { ApiRequest } from './http/message.ts'
export type { PrometheusMetric } from '../api/prometheus.ts'
export { inMemoryTransport } from './transport/in-memory.ts'
export { ApiError } from './api-error.ts'
export { ApiWatchEventFeed } from './verbs/watch/api-watch-event-feed.ts'
export { readWatchOptions } from './verbs/watch/watch-options.ts'
export { objectStorage, type ApiStorageBackend } from './storage/object-storage.ts'
export { textToStore, type StoredObject } from './storage/stored-object.ts'
export { seedObjects } from './write/seed.ts'
export { compactHistory } from './storage/compaction.ts'
export { serveObjects, type ApiHttpServer, type ApiServerTls } from './transport/http-server.ts'
