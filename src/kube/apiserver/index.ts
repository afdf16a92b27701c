/**
 * object: the Kubernetes API over the store.
 *
 * Invariants owned: an object has one canonical form, so that a write that changes nothing is seen.
 * It must never reach the store but through a client's interface: any etcd v3 will do.
 */
export { readRanges, type ServiceRanges } from './allocation/service-ranges.ts'
export { ObjectApi } from './object-api.ts'
export { ApiError } from './api-error.ts'
export { WatchFeed } from './verbs/watch/watch-feed.ts'
export { readWatchOptions } from './verbs/watch/watch-options.ts'
export { ServiceAccountTokens } from './authn/tokens.ts'
export { objectPlace, type ObjectPlace } from './storage/object-place.ts'
export { textToStore, type StoredObject } from './storage/stored-object.ts'
export { compactHistory } from './storage/compaction.ts'
export { homeOf } from './storage/registry-path.ts'
export { serveObjects, type ObjectServer, type ObjectTls } from './http/http-server.ts'
