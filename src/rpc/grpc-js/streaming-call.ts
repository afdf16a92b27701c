import type {
  handleBidiStreamingCall,
  handleServerStreamingCall,
  Metadata,
  ServerDuplexStream,
} from '@grpc/grpc-js'
import type { Method } from '../../proto/index.ts'
import { decodeRequest, encodeReply } from '../answers.ts'
import type { BidiHandler, ReplySink, ServerStreamHandler } from '../handler.ts'
import { streamQueueBytesMax } from '../limits.ts'
import { RpcError } from '../status.ts'
import { GrpcJsSendQueue, type GrpcJsWritable } from './grpc-js-send-queue.ts'
import { GrpcJsCallContext, type GrpcJsServerCall } from './grpc-js-call-context.ts'
import { statusOf } from './outgoing-status.ts'

/** Adapts a server-streaming handler to grpc-js. */
export function serverStreamCall(
  method: Method,
  handler: ServerStreamHandler<unknown, unknown>,
): handleServerStreamingCall<Buffer, Uint8Array> {
  return (call) => {
    const session = new GrpcJsStreamResponder(method, call)
    void session.run(async () => {
      const request = decodeRequest(method.request, false, call.request)
      await handler(request, session, session.scope)
    })
  }
}

/** Adapts a client-streaming or bidi handler to grpc-js. */
export function bidiCall(
  method: Method,
  handler: BidiHandler<unknown, unknown>,
): handleBidiStreamingCall<Buffer, Uint8Array> {
  return (call) => {
    const session = new GrpcJsStreamResponder(method, call)
    void session.run(() => handler(requests(method, call, session), session, session.scope))
  }
}

interface GrpcJsServerStream extends GrpcJsServerCall, GrpcJsWritable {
  end(metadata?: Metadata): unknown
  emit(event: 'error', status: object): boolean
}

/** Sends the replies and the status of one streaming call. */
class GrpcJsStreamResponder implements ReplySink<unknown> {
  readonly scope: GrpcJsCallContext
  readonly #method: Method
  readonly #stream: GrpcJsServerStream
  readonly #queue: GrpcJsSendQueue

  constructor(method: Method, stream: GrpcJsServerStream) {
    this.#method = method
    this.#stream = stream
    this.scope = new GrpcJsCallContext(stream)
    this.#queue = new GrpcJsSendQueue(stream, streamQueueBytesMax)
    this.scope.signal.addEventListener('abort', () => this.#queue.close(), { once: true })
  }

  get queuedBytes(): number {
    return this.#queue.queuedBytes
  }

  send(reply: object): boolean {
    return this.sendEncoded(encodeReply(this.#method.response, reply))
  }

  sendEncoded(reply: Uint8Array): boolean {
    return this.#queue.send(reply)
  }

  drained(): Promise<void> {
    return this.#queue.drained()
  }

  async run(handle: () => Promise<void>): Promise<void> {
    try {
      await handle()
      if (this.#end()) this.#stream.end()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Ends the call if it is still open. Queued replies go out before the status. */
  fail(error: unknown): void {
    // grpc-js takes the status from the stream's own `error` event.
    if (this.#end()) this.#stream.emit('error', statusOf(error))
  }

  #end(): boolean {
    this.#queue.close()
    return this.scope.end()
  }
}

/**
 * Yields a call's requests with backpressure. A malformed request ends the call at once, regardless
 * of the handler. Throws the signal's reason if the client cancels.
 */
async function* requests(
  method: Method,
  call: ServerDuplexStream<Buffer, Uint8Array>,
  session: GrpcJsStreamResponder,
): AsyncGenerator<unknown, void, void> {
  // By default, leaving the loop would destroy the stream, which the replies still need.
  const messages = call.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>
  try {
    for await (const bytes of messages) yield decodeRequest(method.request, false, bytes)
  } catch (error) {
    if (error instanceof RpcError) {
      session.fail(error)
      session.scope.abort(error)
      throw error
    }
    if (session.scope.signal.aborted) throw session.scope.signal.reason
    if (!session.scope.ended) throw error
  }
}
