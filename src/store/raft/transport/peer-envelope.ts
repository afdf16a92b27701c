import { assert, concatBytes } from '../../../base/index.ts'
import { allocate, codec, type Message as WireMessage } from '../../../proto/index.ts'
import type { MemberId } from '../core/index.ts'
import { TransportError } from './errors.ts'
import type { StoreTag } from './store-tag.ts'

/**
 * Cluster, store, sender and recipient. Precedes every frame, call and snapshot between members.
 */
export interface PeerHeader {
  readonly cluster: bigint
  readonly from: MemberId
  readonly to: MemberId
  readonly store?: StoreTag | undefined
}

/** The first byte of a header. */
const Kind = { untagged: 1, tagged: 2, taggedAtUpgrade: 3 } as const
const untaggedBytes = 25
const taggedBytes = 33
const lengthBytes = 4

const wire = codec('raftpb.Message')

// One view for all headers: making one costs more than copying the bytes.
const head = new Uint8Array(taggedBytes)
const untaggedHead = head.subarray(0, untaggedBytes)
const headView = new DataView(head.buffer)

/** `header`, then the parts as they are. Kind (1 byte), cluster, from, to, store (8 bytes each). */
export function encodeEnvelope(header: PeerHeader, parts: readonly Uint8Array[]): Uint8Array {
  return concatBytes([encodeHeader(header), ...parts])
}

/** The result is valid until the next call. */
function encodeHeader({ cluster, from, to, store }: PeerHeader): Uint8Array {
  headView.setBigUint64(1, cluster)
  headView.setBigUint64(9, from)
  headView.setBigUint64(17, to)
  if (store === undefined) {
    head[0] = Kind.untagged
    return untaggedHead
  }
  head[0] = store.isUpgraded ? Kind.taggedAtUpgrade : Kind.tagged
  headView.setBigUint64(25, store.id)
  return head
}

/**
 * An envelope of messages, each with its length (4 bytes) before it. They are encoded in place, so
 * the entries are copied once. `bytes` is the sum of their sizes.
 */
export function encodeFrame(
  header: PeerHeader,
  messages: readonly WireMessage[],
  bytes: number,
): Uint8Array {
  const start = encodeHeader(header)
  const frame = allocate(start.length + messages.length * lengthBytes + bytes)
  frame.set(start)
  let at = start.length
  for (const message of messages) {
    const end = wire.encodeInto(message, frame, at + lengthBytes)
    const length = end - at - lengthBytes
    for (let shift = 24; shift >= 0; shift -= 8) frame[at++] = length >>> shift
    at = end
  }
  assert(at === frame.length, 'a frame is as long as its messages')
  return frame
}

/** The payload shares memory with `bytes`. Throws TransportError `malformed`. */
export function decodeEnvelope(bytes: Uint8Array): {
  readonly header: PeerHeader
  readonly payload: Uint8Array
} {
  const isUpgraded = bytes[0] === Kind.taggedAtUpgrade
  const isTagged = isUpgraded || bytes[0] === Kind.tagged
  const headerBytes = isTagged ? taggedBytes : untaggedBytes
  if (bytes.length < headerBytes || (!isTagged && bytes[0] !== Kind.untagged)) {
    throw new TransportError('malformed', 'a peer sent data without a valid envelope')
  }
  for (let at = 0; at < headerBytes; at++) head[at] = bytes[at] ?? 0
  const header = {
    cluster: headView.getBigUint64(1),
    from: headView.getBigUint64(9),
    to: headView.getBigUint64(17),
    store: isTagged ? { id: headView.getBigUint64(25), isUpgraded } : undefined,
  }
  return { header, payload: bytes.subarray(headerBytes) }
}

/** Splits a frame's payload into views of its messages. Throws TransportError `malformed`. */
export function unpackMessages(payload: Uint8Array): readonly Uint8Array[] {
  const messages: Uint8Array[] = []
  let at = 0
  while (at < payload.length) {
    const begin = at + lengthBytes
    let length = 0
    while (at < begin) length = length * 256 + (payload[at++] ?? 0)
    at += length
    if (at > payload.length) throw new TransportError('malformed', 'a frame is cut short')
    messages.push(payload.subarray(begin, at))
  }
  return messages
}
