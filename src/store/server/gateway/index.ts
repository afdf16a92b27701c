/**
 * server/gateway: etcd's services as JSON over HTTP and websockets.
 *
 * Routes and JSON codecs come from the method table. Invariants: a call passes the same
 * interceptors as over gRPC; buffered requests and responses are bounded; errors have the codes and
 * texts of etcd's gateway. It must never interpret a message.
 */
export { JsonGateway } from './json-gateway.ts'
export { REST_PATHS } from './rest-paths.ts'
