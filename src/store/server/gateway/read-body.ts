import type { Codec } from '../../../proto/index.ts'
import { RpcError, type RpcBufferReservation } from '../../../rpc/index.ts'
import { JsonSplitter } from './json-splitter.ts'
import { readRequest } from './read-request.ts'

/** JSON is larger than protobuf: base64 adds a third, and field names add more. */
const TEXT_FACTOR = 2

export interface GatewayBodyOptions {
  /** The limit on one message, as for gRPC. */
  readonly messageBytesMax: number
  /** Accounts for the bytes of an incomplete value. */
  readonly holding: RpcBufferReservation
}

/**
 * Yields the messages of a body of consecutive JSON values. Throws RpcError: `InvalidArgument` for
 * a malformed value, `ResourceExhausted` for one that is too large.
 */
export async function* readBody<Req>(
  codec: Codec<Req>,
  body: AsyncIterable<Buffer>,
  { messageBytesMax, holding }: GatewayBodyOptions,
): AsyncGenerator<Req, void, void> {
  const cutter = new JsonSplitter()
  const textBytesMax = TEXT_FACTOR * messageBytesMax
  const check = (bytes: number): void => {
    if (bytes <= textBytesMax) return
    const text = `the JSON of a message is longer than ${textBytesMax} bytes`
    throw new RpcError('ResourceExhausted', text)
  }
  for await (const chunk of body) {
    const values = cutter.push(chunk)
    if (values.length > 0) holding.change(-holding.bytes)
    for (const value of values) {
      check(value.length)
      yield readRequest(codec, value, messageBytesMax)
    }
    holding.change(chunk.length)
    holding.moved()
    check(holding.bytes)
  }
  if (cutter.within) throw new RpcError('InvalidArgument', 'unexpected EOF')
  const last = cutter.end()
  if (last !== undefined) yield readRequest(codec, last, messageBytesMax)
}
