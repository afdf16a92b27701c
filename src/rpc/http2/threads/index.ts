/**
 * rpc/http2/threads: gRPC between two threads of a process, over a MessagePort.
 *
 * It must not import `../server/`, because the thread that only calls imports it without the
 * engine. The other thread passes `byteStreamOf(port)` to `serveSocketPair`.
 */
export { byteStreamOf, messagePortChannel } from './message-port.ts'
