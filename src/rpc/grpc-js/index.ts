/**
 * rpc/grpc-js: the reference engine, and the only folder that imports @grpc/grpc-js.
 *
 * The library carries raw bytes, and Keelson's codecs decode and encode them. Whatever a client
 * sends or a handler throws, the process survives and the call ends once, with grpc-go's code and
 * text (Go clients match on the text). Bytes queued for a stream's reader are counted and apply
 * backpressure to its writer. Keelson owns the sockets, so that listening and closing complete at a
 * known point. The folder must not export a type of the library or name a service.
 */
export { grpcJsEngine } from './engine.ts'
