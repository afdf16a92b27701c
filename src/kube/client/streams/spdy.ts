import { constants, deflateRawSync } from 'node:zlib'

const HEADER_BYTES = 8
const CONTROL_V3 = 0x8003
const FIN = 1
const SYN_STREAM = 1
const SYN_REPLY = 2
const RST_STREAM = 3
const PING = 6
const ID_MASK = 0x7f_ff_ff_ff
/** Well below the 16 MiB that the length field allows. */
const DATA_BYTES_MAX = 1 << 20
/**
 * The start of a connection's zlib stream, with the checksum of SPDY/3's dictionary. The blocks
 * after it never refer to the dictionary and replies are not inflated, so its text is not needed.
 */
const ZLIB_START = Buffer.from('78bbe3c6a7c2', 'hex')

/** What a client must know of a server's frames. */
export type SpdyEvent =
  | { readonly type: 'reply' | 'end'; readonly stream: number }
  | { readonly type: 'data'; readonly stream: number; readonly data: Buffer }
  /** `frame` is to be sent back. */
  | { readonly type: 'ping'; readonly frame: Buffer }

/** The frame that opens a stream. A client's ids are odd, and it must open stream 1 first. */
export function openFrame(stream: number, headers: Readonly<Record<string, string>>): Buffer {
  const texts = Object.entries(headers).flatMap((pair) => pair.map((text) => Buffer.from(text)))
  const block = [uint32(texts.length / 2), ...texts.flatMap((text) => [uint32(text.length), text])]
  const packed = deflateRawSync(Buffer.concat(block), { finishFlush: constants.Z_SYNC_FLUSH })
  // No associated stream, priority or slot.
  const fields = [uint32(stream), Buffer.alloc(6)]
  const payload = Buffer.concat([...fields, ...(stream === 1 ? [ZLIB_START] : []), packed])
  return frameOf(CONTROL_V3 * 0x1_00_00 + SYN_STREAM, 0, payload)
}

/** The frames that carry `data` on a stream. Kubernetes' SPDY has no flow control. */
export function dataFrames(stream: number, data: Buffer): Buffer {
  const frames: Buffer[] = []
  for (let at = 0; at < data.length; at += DATA_BYTES_MAX) {
    frames.push(frameOf(stream, 0, data.subarray(at, at + DATA_BYTES_MAX)))
  }
  return Buffer.concat(frames)
}

/** The frame that closes the client's direction of a stream. */
export function endFrame(stream: number): Buffer {
  return frameOf(stream, FIN, Buffer.alloc(0))
}

/** Splits a server's bytes into events. It reads no further than its consumer has come. */
export async function* readSpdy(
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<SpdyEvent, void, void> {
  let bytes: Buffer = Buffer.alloc(0)
  for await (const chunk of chunks) {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk])
    for (const frame of splitFrames(bytes)) {
      yield* eventsOf(frame)
      bytes = bytes.subarray(frame.length)
    }
  }
}

/** The whole frames at the start of some bytes. */
export function* splitFrames(bytes: Buffer): Generator<Buffer, void, void> {
  for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
    const end = at + HEADER_BYTES + bytes.readUIntBE(at + 5, 3)
    if (end > bytes.length) return
    yield bytes.subarray(at, end)
    at = end
  }
}

/** What one whole frame says. */
export function* eventsOf(frame: Buffer): Generator<SpdyEvent, void, void> {
  const isLast = (frame.readUInt8(4) & FIN) !== 0
  if (frame.readInt8(0) >= 0) {
    const stream = frame.readUInt32BE(0)
    const data = frame.subarray(HEADER_BYTES)
    if (data.length > 0) yield { type: 'data', stream, data }
    if (isLast) yield { type: 'end', stream }
    return
  }
  const type = frame.readUInt16BE(2)
  if (type === PING) yield { type: 'ping', frame }
  if ((type !== SYN_REPLY && type !== RST_STREAM) || frame.length < HEADER_BYTES + 4) return
  const stream = frame.readUInt32BE(HEADER_BYTES) & ID_MASK
  if (type === SYN_REPLY) yield { type: 'reply', stream }
  if (type === RST_STREAM || isLast) yield { type: 'end', stream }
}

function frameOf(first: number, flags: number, payload: Buffer): Buffer {
  return Buffer.concat([uint32(first), uint32(flags * 0x1_00_00_00 + payload.length), payload])
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}
