import type { RpcServerOptions } from '../../engine.ts'
import type { FrameConnection } from '../frame-connection.ts'
import type { Http2RequestHead } from '../frames/header-block.ts'
import { Http1Relay } from './http1-relay.ts'
import type { NonGrpcRequestEvents, ServerCall } from './server-call.ts'

/** A server's gRPC routes and its optional HTTP/1 handler. */
interface ServedRpcRoutes {
  readonly routes: ReadonlyMap<string, unknown>
  readonly options: Pick<RpcServerOptions, 'onHttp1'>
}

/** Relays a non-gRPC request to the HTTP/1 handler. Refuses it at a gRPC path or without one. */
export function answerPlainly(
  connection: FrameConnection<ServerCall>,
  stream: ServerCall,
  head: Http2RequestHead,
  { options: { onHttp1 }, routes }: ServedRpcRoutes,
): NonGrpcRequestEvents {
  // Keeps the gRPC code from handling the stream.
  stream.ended = true
  if (onHttp1 !== undefined && !routes.has(head.path))
    return new Http1Relay(connection, stream, head, onHttp1)
  const ignore = (): void => {}
  const onWhole = (): void => refuse(connection, stream, head.method)
  return { onData: ignore, onWhole, onRoom: ignore, onGone: ignore }
}

const text = Buffer.from('this address serves gRPC: POST application/grpc\n')

function refuse(connection: FrameConnection<ServerCall>, stream: ServerCall, method: string): void {
  const { flow, writer } = connection
  const post = method === 'POST'
  const bodiless = method === 'HEAD'
  const fields = [
    [':status', post ? '415' : '405'],
    ['content-type', 'text/plain; charset=utf-8'],
    ...(post ? [] : [['allow', 'POST'] as const]),
  ] as const
  writer.headers(stream.id, [], fields, bodiless)
  if (!bodiless) flow.bytes(stream, text)
  flow.endAfterQueue(stream, () => {
    if (!bodiless) writer.dataEnd(stream.id)
    connection.localEnd(stream)
  })
}
