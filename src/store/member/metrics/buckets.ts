import { doubling } from '../../../base/index.ts'

/** etcd's buckets for disk operations: 1 ms, doubling up to 8.192 s. */
export const DISK_BUCKETS = doubling(0.001, 14)
/** etcd's buckets for a round trip to a peer: 0.1 ms, doubling up to 3.2768 s. */
export const ROUND_TRIP_BUCKETS = doubling(0.0001, 16)

/** etcd's buckets for a snapshot between members: 100 ms, doubling up to 51.2 s. */
export const SNAPSHOT_BUCKETS = doubling(0.1, 10)
/** etcd's buckets for applying an entry: 0.1 ms, doubling up to 52.4288 s. */
export const APPLY_BUCKETS = doubling(0.0001, 20)
/** etcd's buckets for the TTL of a lease: 1 s, doubling up to 97 days. */
export const TTL_BUCKETS = doubling(1, 24)
