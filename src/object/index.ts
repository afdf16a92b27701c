/**
 * object: the Kubernetes API over the store.
 *
 * Invariants owned: an object has one canonical form, so that a write that changes nothing is seen.
 * It must never reach the store but through a client's interface: any etcd v3 will do.
 */
export { canonicalObject, pathText } from './scheme/canonical.ts'
export { MalformedObjectError } from './scheme/errors.ts'
export { decodeObject, encodeObject, openEnvelope } from './scheme/protobuf.ts'
export { typeNames, typeSchema } from './scheme/types.ts'
export { readRanges, type ServiceRanges } from './allocation/service-ranges.ts'
export { addressText } from './scheme/addresses.ts'
export { ObjectApi } from './rest/object-api.ts'
export { ApiError } from './rest/api-error.ts'
export { WatchFeed } from './rest/watch-feed.ts'
export { readWatchOptions } from './rest/watch-options.ts'
export { ServiceAccountTokens } from './identity/tokens.ts'
export { objectPlace, type ObjectPlace } from './storage/object-place.ts'
export { textToStore, type StoredObject } from './storage/stored-object.ts'
export { compactHistory } from './storage/compaction.ts'
export { homeOf } from './storage/registry-path.ts'
export { serveObjects, type ObjectServer, type ObjectTls } from './rest/http-server.ts'
export { ApiClient, type ApiAccess } from './controllers/api-client.ts'
export { runControllers } from './controllers/controllers.ts'
export { announceServer } from './controllers/api-servers.ts'
export { foundCluster, type ServedPlace } from './controllers/founding.ts'
export type { Authorities } from './controllers/furnished-namespaces.ts'
export type { QueueWorld } from './controllers/work-queue.ts'
export { FRONT_PROXY } from './aggregation/remote-user.ts'
export { runFakeNode } from './controllers/fake-node.ts'
