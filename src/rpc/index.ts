/**
 * rpc: gRPC engines behind one interface of plain data, iterables and AbortSignals.
 *
 * - http2/: Keelson's own HTTP/2 and gRPC, the default engine.
 * - grpc-js/: the reference engine, on @grpc/grpc-js.
 * - listener/: binding addresses and detecting each connection's protocol.
 * - dns/: lookups that bear a slow or dead name server.
 * - proxy/: outgoing connections through an HTTP or SOCKS proxy.
 * - tls/: handshakes, certificate trust and reloading.
 *
 * Every call ends exactly once, with one status. Data queued for a slow peer is bounded in bytes,
 * or the sender gets backpressure. rpc must not interpret messages.
 */
export { canceled, deadlineExceeded, encodeReply, unknownMethod, wholeReply } from './answers.ts'
export { hostAddressesOf } from './dns/system-lookups.ts'
export { drained } from './drained.ts'
export * from './encoded-pieces.ts'
export * from './endpoint-url.ts'
export * from './engine.ts'
export * from './tls/file-backed-value.ts'
export * from './listener/connection-acceptor.ts'
export { bindTcp, listenAt } from './listener/listener.ts'
export * from './handler.ts'
export * from './held-bytes.ts'
export { parseTimeout } from './http2/grpc-text.ts'
export { requestPartsMax, serverHeldBytesMax } from './limits.ts'
export * from './listener/line-socket.ts'
export { sendHttp1 } from './http1-request.ts'
export { localChannel } from './local-channel.ts'
export { routesOf, type RpcRoute } from './route.ts'
export { serverDeadlineMs } from './server-deadline.ts'
export { sniff } from './listener/sniff.ts'
export { factsOf } from './listener/socket-facts.ts'
export * from './listener/socket-path.ts'
export * from './status.ts'
export type * from './tls/options.ts'
export { LINGER_MS, pipeBothWays } from './pipe-both-ways.ts'
export { endpointOf, openTunnel } from './proxy/tunnel.ts'
export * from './proxy/variables.ts'
export * from './tls/client-files.ts'
export * from './tls/pem-files.ts'
export { strangerRefusal, type SocketOwnerCheckRefusal } from './listener/local-owner.ts'
export { OpenTlsConnections } from './tls/open-tls-connections.ts'
export { TlsAcceptor } from './tls/tls-acceptor.ts'
export type { TlsClientOptions } from './tls/trust.ts'
export { PEM_CERTIFICATE, systemTrust } from './tls/system-cas.ts'
export { finalTlsOptions, recheckServer, tlsClientOptions } from './tls/trust.ts'
export { anchorsIn, VERIFY_CLIENTS_OPTIONS, verifyClients } from './tls/trust.ts'
export { TlsError } from './tls/tls-error.ts'
export * from './expected-store.ts'
