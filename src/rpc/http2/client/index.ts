/**
 * rpc/http2/client: the calling end of Keelson's gRPC engine.
 *
 * It must not import `../server/`, because programs that only call import it without the engine.
 */
export { Http2Channel } from './http2-channel.ts'
