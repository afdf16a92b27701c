import {
  codec,
  type Encodable,
  type EncodedMessage,
  type Event,
  type WatchResponse,
} from '../../../../proto/index.ts'

/** An upper bound on the encoded size of a reply without its events. */
const REPLY_OVERHEAD_BYTES = 128
/** The encoded size of the `fragment` flag. */
const FLAG_BYTES = 2

/** A watch reply that carries events. */
export type WatchEventsReply = Omit<Encodable<WatchResponse>, 'events'> & {
  readonly events: readonly EncodedMessage<Event>[]
}

/**
 * Splits a reply into fragments below `bytesMax`, each with at least one event. All but the last
 * have `fragment` set. As in etcd, a reply of exactly `bytesMax` is split.
 */
export function fragments(reply: WatchEventsReply, bytesMax: number): readonly WatchEventsReply[] {
  const { events } = reply
  const bytesOfAll = events.reduce((sum, event) => sum + fieldBytes(event), 0)
  // A reply well below the limit need not be measured exactly.
  if (events.length < 2 || REPLY_OVERHEAD_BYTES + bytesOfAll < bytesMax) return [reply]
  const shell = codec('etcdserverpb.WatchResponse').size({ ...reply, events: [] })
  if (shell + bytesOfAll < bytesMax) return [reply]
  const parts: EncodedMessage<Event>[][] = []
  let part: EncodedMessage<Event>[] = []
  let bytes = shell + FLAG_BYTES
  for (const event of events) {
    const size = fieldBytes(event)
    if (part.length > 0 && bytes + size >= bytesMax) {
      parts.push(part)
      part = []
      bytes = shell + FLAG_BYTES
    }
    part.push(event)
    bytes += size
  }
  parts.push(part)
  return parts.map((cut, at) => ({ ...reply, events: cut, fragment: at < parts.length - 1 }))
}

/** The encoded size of an event with its one-byte tag and its length. */
function fieldBytes({ end, start }: EncodedMessage<Event>): number {
  let bytes = 2 + end - start
  for (let rest = end - start; rest >= 128; rest = Math.floor(rest / 128)) bytes += 1
  return bytes
}
