import { concatBytes, varintBytes, writeVarint } from '../../../base/index.ts'
import type { StoredEvent, WatchBatch } from '../../../state/mvcc/index.ts'
import { codec, EncodedMessage, type Encodable, type Event } from '../../../proto/index.ts'
import type { EventsReply } from './fragments.ts'

/** Events that are encoded in one piece: less than a millisecond's work. */
const PIECE_EVENTS = 1000
/** Many events lie behind one another: an array for each would cost more than to encode it. */
const ROOM_BYTES = 64 * 1024
/** What stands before an event in `WatchResponse.events`, and its length after that. */
const EVENTS_TAG = (11 << 3) | 2

const eventCodec = codec('mvccpb.Event')
const replyCodec = codec('etcdserverpb.WatchResponse')

type Encode = (event: Encodable<Event>) => EncodedMessage<Event>

const encodeAlone: Encode = (event) => new EncodedMessage(eventCodec.encode(event))

/** Encodes each event behind the one before, with its tag and length between them. */
function encodeTogether(): Encode {
  let room = new Uint8Array(ROOM_BYTES)
  let used = 0
  return (event) => {
    const size = eventCodec.size(event)
    const bytes = headBytes(size) + size
    if (used + bytes > room.length) {
      room = new Uint8Array(Math.max(bytes, ROOM_BYTES))
      used = 0
    }
    room[used] = EVENTS_TAG
    const start = writeVarint(room, used + 1, size)
    used = eventCodec.encodeInto(event, room, start)
    return new EncodedMessage(room, start, used)
  }
}

function headBytes(size: number): number {
  return 1 + varintBytes(size)
}

/** Whether so many events are encoded in more than one piece. */
export function areMany(events: readonly unknown[]): boolean {
  return events.length > PIECE_EVENTS
}

/**
 * A reply with many events of {@link wireEvents} on the wire. It is much cheaper than to encode
 * them one by one: what lies side by side is copied in one piece.
 */
export function joinReply(reply: EventsReply): Uint8Array {
  const parts = [replyCodec.encode({ ...reply, events: [] })]
  let room: Uint8Array | undefined
  let from = 0
  let to = 0
  for (const { bytes, end, start } of reply.events) {
    const begin = start - headBytes(end - start)
    if (bytes !== room || begin !== to) {
      if (room !== undefined) parts.push(room.subarray(from, to))
      room = bytes
      from = begin
    }
    to = end
  }
  if (room !== undefined) parts.push(room.subarray(from, to))
  return concatBytes(parts)
}

/** A batch's events as far as they are encoded. */
interface EncodedEvents {
  readonly events: EncodedMessage<Event>[]
  readonly encode: Encode
}

interface BatchEvents {
  readonly plain: EncodedEvents
  readonly withPrevKv: EncodedEvents
}

/** By a batch's events, for as long as the hub hands the same to further watchers. */
const made = new WeakMap<WatchBatch['events'], BatchEvents>()

/**
 * A batch's events as the wire has them, encoded once for all watchers that get it: with `prevKv`,
 * each previous value is a read of the store. Undefined where there are so many that they are not
 * all encoded yet: each call does a piece of it.
 */
export function wireEvents(
  { events: stored }: WatchBatch,
  prevKv: boolean,
): readonly EncodedMessage<Event>[] | undefined {
  let known = made.get(stored)
  if (known === undefined) {
    made.set(stored, (known = { plain: noneOf(stored), withPrevKv: noneOf(stored) }))
  }
  const { encode, events } = prevKv ? known.withPrevKv : known.plain
  const { length } = stored
  const end = Math.min(events.length + PIECE_EVENTS, length)
  for (let at = events.length; at < end; at++) {
    const event = stored[at] as StoredEvent
    const { kv, type } = event
    events.push(encode({ type, kv, prevKv: prevKv ? event.prevKv() : undefined }))
  }
  return end === length ? events : undefined
}

function noneOf(stored: WatchBatch['events']): EncodedEvents {
  return { events: [], encode: areMany(stored) ? encodeTogether() : encodeAlone }
}
