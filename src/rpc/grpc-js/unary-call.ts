import type { handleUnaryCall, sendUnaryData, ServerUnaryCall } from '@grpc/grpc-js'
import type { Method } from '../../proto/index.ts'
import { decodeRequest, wholeReply } from '../answers.ts'
import type { UnaryHandler } from '../handler.ts'
import { GrpcJsCallContext } from './grpc-js-call-context.ts'
import { statusOf } from './outgoing-status.ts'

/** Adapts a unary handler to grpc-js. */
export function unaryCall(
  method: Method,
  handler: UnaryHandler<unknown, unknown>,
): handleUnaryCall<Buffer, Uint8Array> {
  return (call, respond) => void serve(method, handler, call, respond)
}

async function serve(
  method: Method,
  handler: UnaryHandler<unknown, unknown>,
  call: ServerUnaryCall<Buffer, Uint8Array>,
  respond: sendUnaryData<Uint8Array>,
): Promise<void> {
  const scope = new GrpcJsCallContext(call)
  try {
    const request = decodeRequest(method.request, true, call.request)
    const reply = await wholeReply(method.response, await handler(request, scope))
    if (scope.end()) respond(null, reply)
  } catch (error) {
    if (scope.end()) respond(statusOf(error))
  }
}
