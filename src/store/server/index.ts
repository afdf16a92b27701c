/**
 * server: etcd's services, as functions over plain data.
 *
 * - `services/` has a file per service, and `services/watch/` the watch streams. A handler
 *   validates in etcd's order, proposes or waits for a read index, and replies with etcd's header.
 * - `auth/` identifies and authorizes callers.
 * - `gateway/` serves the same handlers as JSON; `http/` serves health, metrics and debug pages.
 *
 * Checks common to all services are interceptors (`admission.ts`). Invariants: codes and texts are
 * etcd's, mapped in `status.ts`; a reply is sent only once it is true of this member's state. It
 * must never depend on the gRPC library, write the state, or keep state beyond an open stream.
 */
export { bcryptHasher } from './auth/bcrypt-hasher.ts'
export type { JwtTokenProvider } from './auth/authenticator.ts'
export { createServices } from './create-services.ts'
export { jwtTokens } from './auth/jwt.ts'
export type { EtcdServiceOptions } from './options.ts'
export { API_VERSION, CLUSTER_VERSION, STORAGE_VERSION } from './version.ts'
export { WorkTimes } from './work-times.ts'
