import { concatBytes, varintBytes, writeVarint } from '../../../../base/index.ts'
import type { StoredEvent, WatchBatch } from '../../../state/mvcc/index.ts'
import { codec, EncodedMessage, type Encodable, type Event } from '../../../../proto/index.ts'
import type { WatchEventsReply } from './fragments.ts'

/** The events encoded in one step: less than a millisecond of work. */
const PIECE_EVENTS = 1000
/**
 * Large batches share buffers of this size: one allocation per event costs more than encoding it.
 */
const BUFFER_BYTES = 64 * 1024
/** The protobuf tag of `WatchResponse.events`. */
const EVENTS_TAG = (11 << 3) | 2

const eventCodec = codec('mvccpb.Event')
const replyCodec = codec('etcdserverpb.WatchResponse')

type WatchEventEncoder = (event: Encodable<Event>) => EncodedMessage<Event>

const encodeAlone: WatchEventEncoder = (event) => new EncodedMessage(eventCodec.encode(event))

/** Encodes events back to back in shared buffers, each preceded by its tag and length. */
function encodeTogether(): WatchEventEncoder {
  let buffer = new Uint8Array(BUFFER_BYTES)
  let used = 0
  return (event) => {
    const size = eventCodec.size(event)
    const bytes = headBytes(size) + size
    if (used + bytes > buffer.length) {
      buffer = new Uint8Array(Math.max(bytes, BUFFER_BYTES))
      used = 0
    }
    buffer[used] = EVENTS_TAG
    const start = writeVarint(buffer, used + 1, size)
    used = eventCodec.encodeInto(event, buffer, start)
    return new EncodedMessage(buffer, start, used)
  }
}

function headBytes(size: number): number {
  return 1 + varintBytes(size)
}

/** Whether a batch is too large to encode in one step. */
export function areMany(events: readonly unknown[]): boolean {
  return events.length > PIECE_EVENTS
}

/**
 * Encodes a reply with a large batch from {@link wireEvents}. Adjacent events are copied in one
 * piece, which is much cheaper than encoding them one by one.
 */
export function joinReply(reply: WatchEventsReply): Uint8Array {
  const parts = [replyCodec.encode({ ...reply, events: [] })]
  let buffer: Uint8Array | undefined
  let from = 0
  let to = 0
  for (const { bytes, end, start } of reply.events) {
    const begin = start - headBytes(end - start)
    if (bytes !== buffer || begin !== to) {
      if (buffer !== undefined) parts.push(buffer.subarray(from, to))
      buffer = bytes
      from = begin
    }
    to = end
  }
  if (buffer !== undefined) parts.push(buffer.subarray(from, to))
  return concatBytes(parts)
}

/** The events of a batch that are encoded so far. */
interface EncodedWatchEvents {
  readonly events: EncodedMessage<Event>[]
  readonly encode: WatchEventEncoder
}

interface WatchBatchEncodings {
  readonly plain: EncodedWatchEvents
  readonly withPrevKv: EncodedWatchEvents
}

/** Cached while the hub delivers the same batch to further watchers. */
const made = new WeakMap<WatchBatch['events'], WatchBatchEncodings>()

/**
 * Encodes a batch's events once for all its watchers; with `prevKv`, each previous value costs a
 * store read. Each call encodes one step of a large batch, and returns undefined until all is done.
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

function noneOf(stored: WatchBatch['events']): EncodedWatchEvents {
  return { events: [], encode: areMany(stored) ? encodeTogether() : encodeAlone }
}
