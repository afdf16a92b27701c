/**
 * rpc/calls: the part of rpc that a caller needs.
 *
 * It is an entry point of its own, so that a program that imports only the client loads no
 * listener and no server.
 */
export { parseEndpoint } from '../endpoint-url.ts'
export type { ClientStream, RpcCallOptions, RpcChannel } from '../engine.ts'
export * from '../expected-store.ts'
export { RpcError, type RpcStatusName } from '../status.ts'
export type { RpcClientTls } from '../tls/options.ts'
