/**
 * rpc/http2: Keelson's own HTTP/2 and gRPC over plain sockets.
 *
 * - frames/: reading, checking and writing frames.
 * - hpack/: header compression.
 * - server/ and client/: the two ends of a connection.
 * - threads/: a connection between two threads.
 * - plain/: a server and a client for plain HTTP requests, which the Kubernetes API uses.
 *
 * Whatever a peer sends, the process survives, and the stream or connection ends with the code of
 * RFC 9113. Flow control holds in both directions, and data queued for a slow side is counted and
 * bounded. A call ends once, with grpc-go's texts. The engine must not interpret messages, or
 * allocate for a call what the call may not need.
 */
export { tracedChannel, type DialTrace } from './client/traced-channel.ts'
export { http2Engine } from './engine.ts'
export type { PlainCall } from './plain/plain-call.ts'
export { PlainClient } from './plain/plain-client.ts'
export { PlainConnection } from './plain/plain-connection.ts'
export type { PlainStream } from './plain/plain-stream.ts'
export { serveSocketPair, socketPairChannel } from './socket-pair.ts'
