import type { Figure } from './figures.ts'

/**
 * Metrics of etcd's v2 store and gRPC proxy, which Keelson does not have. They are always 0, and
 * exist for dashboards that query them.
 */
export const IDLE_FIGURES: readonly Figure[] = [
  idle('etcd_debugging_store_expires_total', 'counter', 'Keys of the v2 store that expired.'),
  idle('etcd_debugging_store_watch_requests_total', 'counter', 'Watches of the v2 store.'),
  idle('etcd_debugging_store_watchers', 'gauge', 'Watchers of the v2 store.'),
  idle('etcd_grpc_proxy_cache_keys_total', 'gauge', 'Keys that a proxy caches; this is none.'),
  idle('etcd_grpc_proxy_cache_hits_total', 'gauge', 'Hits of its cache.'),
  idle('etcd_grpc_proxy_cache_misses_total', 'gauge', 'Misses of its cache.'),
  idle('etcd_grpc_proxy_events_coalescing_total', 'counter', 'Events that it joined.'),
  idle('etcd_grpc_proxy_watchers_coalescing_total', 'gauge', 'Watchers that it joined.'),
]

function idle(name: string, type: Figure['type'], help: string): Figure {
  return { name, type, help, read: () => 0 }
}
