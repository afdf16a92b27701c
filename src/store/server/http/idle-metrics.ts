import type { MemberMetricDefinition } from './member-metrics.ts'

/**
 * Metrics of etcd's v2 store and gRPC proxy, which Keelson does not have. They are always 0, and
 * exist for dashboards that query them.
 */
export const IDLE_METRICS: readonly MemberMetricDefinition[] = [
  idle('etcd_debugging_store_expires_total', 'counter', 'Expired v2 store keys. Always 0.'),
  idle(
    'etcd_debugging_store_watch_requests_total',
    'counter',
    'Watch requests to the v2 store. Always 0.',
  ),
  idle('etcd_debugging_store_watchers', 'gauge', 'Watchers of the v2 store. Always 0.'),
  idle('etcd_grpc_proxy_cache_keys_total', 'gauge', 'Keys cached by the gRPC proxy. Always 0.'),
  idle('etcd_grpc_proxy_cache_hits_total', 'gauge', 'gRPC proxy cache hits. Always 0.'),
  idle('etcd_grpc_proxy_cache_misses_total', 'gauge', 'gRPC proxy cache misses. Always 0.'),
  idle(
    'etcd_grpc_proxy_events_coalescing_total',
    'counter',
    'Events coalesced by the proxy. Always 0.',
  ),
  idle(
    'etcd_grpc_proxy_watchers_coalescing_total',
    'gauge',
    'Watchers coalesced by the proxy. Always 0.',
  ),
]

function idle(
  name: string,
  type: MemberMetricDefinition['type'],
  help: string,
): MemberMetricDefinition {
  return { name, type, help, read: () => 0 }
}
