/**
 * rpc/threads: the server of `http2/` with its connections in worker threads.
 *
 * A worker handles HTTP/2, HPACK, gRPC framing, deadlines and flow control. It passes each
 * message's bytes to the member's thread, which decodes, runs the handler and encodes. Each side
 * sends one batch per turn of its event loop. A forwarded call ends once on both sides, no stream
 * runs more than one window ahead of its reader, and a worker's death is reported. The folder must
 * not interpret messages.
 */
export { threadedEngine } from './engine.ts'
