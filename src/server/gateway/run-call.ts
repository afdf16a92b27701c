import { aborted } from '../../base/index.ts'
import type { Codec, Encodable } from '../../proto/index.ts'
import {
  EncodedPieces,
  encodeReply,
  type CallContext,
  type Reply,
  type ReplySink,
  type Route,
} from '../../rpc/index.ts'
import { readBody, type BodyOptions } from './read-body.ts'
import { messageText } from './reply-text.ts'

/** Sends replies to a gateway client, over HTTP or a websocket. */
export interface Carrier {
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
  route: Route,
  body: AsyncIterable<Buffer>,
  options: BodyOptions,
  call: CallContext,
  carrier: Carrier,
): Promise<void> {
  const { request, response } = route.method
  const requests = readBody(request, body, options)
  const run = async (): Promise<void> => {
    if (route.type === 'bidi') {
      return route.handler(requests, new JsonReplies(response, carrier), call)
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
    return route.handler(value, new JsonReplies(response, carrier), call)
  }
  await Promise.race([run(), aborted(call.signal)])
}

function encoded<Res>(codec: Codec<Res>, reply: Reply<Res>): Uint8Array | EncodedPieces<Res> {
  return reply instanceof EncodedPieces ? reply : encodeReply(codec, reply)
}

/** Writes each reply of a stream as one line of JSON. */
class JsonReplies<Res> implements ReplySink<Res> {
  readonly #codec: Codec<Res>
  readonly #carrier: Carrier

  constructor(codec: Codec<Res>, carrier: Carrier) {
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
