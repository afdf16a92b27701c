// A namespace is applied to the messages themselves, so that every call and recipe that is built
// on a channel stays inside it, without knowing of it. The rules are those of etcd's Go client.
import { compareBytes, EMPTY_BYTES } from '../../base/index.ts'
import type { Encodable, Method } from '../../proto/index.ts'
import type { ClientStream, RpcChannel } from '../../rpc/calls/index.ts'
import { isUnbounded, prefix as spanOfPrefix } from '../keys.ts'

/** A message of etcd's services KV, Watch or Lease. All of them name their keys alike. */
interface KeyedMessage {
  readonly key?: Uint8Array
  readonly rangeEnd?: Uint8Array
  /** The keys of a lease. */
  readonly keys?: readonly Uint8Array[]
}

/** A channel on which all keys lie under `prefix`, which must not be empty. */
export function prefixedChannel(channel: RpcChannel, prefix: Uint8Array): RpcChannel {
  const end = spanOfPrefix(prefix).rangeEnd
  const inside = (key: Uint8Array): Uint8Array => Buffer.concat([prefix, key])
  const isInside = (key: Uint8Array): boolean =>
    compareBytes(key.subarray(0, prefix.length), prefix) === 0
  const outside = (key: Uint8Array): Uint8Array => key.subarray(prefix.length)

  const add = ({ key, rangeEnd = EMPTY_BYTES }: KeyedMessage): KeyedMessage | undefined => {
    if (key === undefined) return undefined
    if (rangeEnd.length === 0) return { key: inside(key) }
    return { key: inside(key), rangeEnd: isUnbounded(rangeEnd) ? end : inside(rangeEnd) }
  }
  const remove = ({ key, keys }: KeyedMessage): KeyedMessage | undefined => {
    if (keys !== undefined) return { keys: keys.filter(isInside).map(outside) }
    return key && { key: outside(key) }
  }

  return {
    unary: async (method, request, options) =>
      rewrite(await channel.unary(method, rewrite(request, add), options), remove),
    stream: <Req, Res>(method: Method<Req, Res>, options = {}): ClientStream<Req, Res> => {
      const stream = channel.stream(method, options)
      return {
        send: (request: Encodable<Req>) => stream.send(rewrite(request, add)),
        drained: () => stream.drained(),
        get queuedBytes() {
          return stream.queuedBytes
        },
        end: () => stream.end(),
        cancel: () => stream.cancel(),
        async *[Symbol.asyncIterator]() {
          for await (const reply of stream) yield rewrite(reply, remove)
        },
      }
    },
    close: () => channel.close(),
  }
}

/** Copies a message and those inside it, each with the fields that `change` returns for it. */
function rewrite<Message>(
  message: Message,
  change: (part: KeyedMessage) => KeyedMessage | undefined,
): Message {
  if (typeof message !== 'object' || message === null || ArrayBuffer.isView(message)) return message
  if (Array.isArray(message))
    return message.map((part: unknown) => rewrite(part, change)) as Message
  const copy = { ...message }
  for (const name in copy) copy[name] = rewrite(copy[name], change)
  return Object.assign(copy, change(message))
}
