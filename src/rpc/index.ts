/**
 * rpc: gRPC engines behind one interface of plain data, iterables and AbortSignals.
 *
 * Handlers and clients see only what this door shows; the library that speaks HTTP/2 appears in its
 * own adapter folder (`grpc-js/`) and nowhere else. Invariants owned: every call ends exactly once
 * with one status; what waits for a slow peer is bounded in bytes or told to the sender. It must
 * never know what the messages mean.
 */
export { canceled, deadlineExceeded, encodeReply, unknownMethod, wholeReply } from './answers.ts'
export { drained } from './drained.ts'
export * from './encoded-pieces.ts'
export * from './endpoint-url.ts'
export * from './engine.ts'
export * from './tls/reloading-files.ts'
export * from './listener/acceptor.ts'
export { bindTcp } from './listener/listener.ts'
export * from './handler.ts'
export * from './held-bytes.ts'
export { parseTimeout } from './http2/grpc-text.ts'
export { requestPartsMax, serverHeldBytesMax } from './limits.ts'
export * from './listener/line-socket.ts'
export { localChannel } from './local-channel.ts'
export { routesOf, type Route } from './route.ts'
export { serverDeadlineMs } from './server-deadline.ts'
export { factsOf } from './listener/socket-facts.ts'
export * from './listener/socket-path.ts'
export * from './status.ts'
export type * from './tls/options.ts'
export * from './tls/pem-files.ts'
export { tlsClientOptions, VERIFY_CLIENTS_OPTIONS, verifyClients } from './tls/trust.ts'
