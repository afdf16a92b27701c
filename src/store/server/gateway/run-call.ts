import { aborted } from '../../../base/index.ts'
import type { Codec, Encodable } from '../../../proto/index.ts'
import {
  EncodedPieces,
  encodeReply,
  type RpcCallContext,
  type RpcReply,
  type ReplySink,
  type RpcRoute,
} from '../../../rpc/index.ts'
import { readBody, type GatewayBodyOptions } from './read-body.ts'
import { messageText } from './reply-text.ts'

/** Sends replies to a gateway client, over HTTP or a websocket. */
export interface GatewayReplyWriter {
  /** Sends the reply of a unary call. */
  answer<Res>(codec: Codec<Res>, reply: Uint8Array | EncodedPieces<Res>): Promise<void>
  /** Sends one reply of a stream. Returns false under backpressure: continue after `drained`. */
  line(text: string): boolean
  drained(): Promise<void>
  readonly queuedBytes: number
}

/**
 * Calls a route's handler with the requests in `body`. Rejects with the error for the client, and
 * promptly if the call is aborted.
 */
export async function runCall(
  route: RpcRoute,
  body: AsyncIterable<Buffer>,
  options: GatewayBodyOptions,
  call: RpcCallContext,
  carrier: GatewayReplyWriter,
): Promise<void> {
  const { request, response } = route.method
  const requests = readBody(request, body, options)
  const run = async (): Promise<void> => {
    if (route.type === 'bidi') {
      return route.handler(requests, new JsonLinesReplySink(response, carrier), call)
    }
    // As in etcd, an empty body is an empty request, and values after the first are ignored.
    const { value = request.decode(new Uint8Array(0)) } = await requests.next()
    const { holding } = options
    holding.change(-holding.bytes)
    if (route.type === 'unary') {
      const reply = encoded(response, await route.handler(value, call))
      // The reply counts against the limit until the client has read it.
      holding.change(reply.length)
      return carrier.answer(response, reply)
    }
    return route.handler(value, new JsonLinesReplySink(response, carrier), call)
  }
  await Promise.race([run(), aborted(call.signal)])
}

function encoded<Res>(codec: Codec<Res>, reply: RpcReply<Res>): Uint8Array | EncodedPieces<Res> {
  return reply instanceof EncodedPieces ? reply : encodeReply(codec, reply)
}

/** Writes each reply of a stream as one line of JSON. */
class JsonLinesReplySink<Res> implements ReplySink<Res> {
  readonly #codec: Codec<Res>
  readonly #carrier: GatewayReplyWriter

  constructor(codec: Codec<Res>, carrier: GatewayReplyWriter) {
    this.#codec = codec
    this.#carrier = carrier
  }

  get queuedBytes(): number {
    return this.#carrier.queuedBytes
  }

  send(reply: Encodable<Res>): boolean {
    return this.sendEncoded(encodeReply(this.#codec, reply))
  }

  sendEncoded(reply: Uint8Array): boolean {
    return this.#carrier.line(`{"result":${messageText(this.#codec, reply)}}`)
  }

  drained(): Promise<void> {
    return this.#carrier.drained()
  }
}
