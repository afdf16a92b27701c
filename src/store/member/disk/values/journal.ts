import {
  crc32c,
  latin1ToBytes,
  readUint32,
  writeUint32,
  type DiskWrite,
} from '../../../../base/index.ts'
import { lengthOf, POINTER_BYTES } from './pointer.ts'
import type { TornBatchKind } from '../level/format/wal.ts'

// A journal file is a sequence of frames, one per batch:
//
//   header   magic, the batch's number, length of the writes, length of the values, CRC-32C of
//            writes and values, CRC-32C of the header; 4 bytes each
//   writes   as the key-value store will get them, with pointers in place of large values
//   values   the large values, back to back
//
// Zeros may follow the last frame, because a file is filled ahead of its frames.

const MAGIC = 0xfe4a524e
const HEADER_SUM_AT = 20
const HEADER_BYTES = 24
/** A write begins with the lengths of its key and its value. */
const LENGTHS_BYTES = 8
const DELETED = 0xffff_ffff
/** The smallest unit that a disk writes atomically. */
const SECTOR_BYTES = 512

/** The key of the {@link JournalCursor} in the key-value store. It is hidden from callers. */
export const CURSOR_KEY: Uint8Array = latin1ToBytes('\0journal')

/** Where the frames begin that the key-value store does not have yet. */
export interface JournalCursor {
  /** 0: there are none. */
  readonly file: number
  readonly offset: number
  /** The batches since the file was created, including those that went only to the store. */
  readonly batches: number
}

/** The cursor of a journal that is not being written. */
export const NO_FRAMES: JournalCursor = { file: 0, offset: 0, batches: 0 }

/** File, offset, batches and CRC-32C; 4 bytes each. */
export function cursorWrite({ file, offset, batches }: JournalCursor): DiskWrite {
  const value = new Uint8Array(16)
  writeUint32(value, 0, file)
  writeUint32(value, 4, offset)
  writeUint32(value, 8, batches)
  writeUint32(value, 12, crc32c(value.slice(0, 12)))
  return { type: 'put', key: CURSOR_KEY, value }
}

/** Undefined if the checksum is wrong. */
export function decodeCursor(value: Uint8Array): JournalCursor | undefined {
  if (value.length !== 16 || readUint32(value, 12) !== crc32c(value.slice(0, 12))) return undefined
  const file = readUint32(value, 0)
  return { file, offset: readUint32(value, 4), batches: readUint32(value, 8) }
}

/** The size of a frame without its values, once the `chosen` writes have pointers. */
export function frameHeadBytes(
  writes: readonly DiskWrite[],
  chosen?: (write: DiskWrite) => boolean,
): number {
  let bytes = HEADER_BYTES
  for (const write of writes) {
    bytes += LENGTHS_BYTES + write.key.length
    if (write.type === 'put') bytes += chosen?.(write) ? POINTER_BYTES : lengthOf(write)
  }
  return bytes
}

/** The header and the writes of a frame, which `values` must follow. No write has a trailer. */
export function encodeFrameHead(
  batch: number,
  stored: readonly DiskWrite[],
  values: readonly Uint8Array[],
): Uint8Array {
  const head = Buffer.allocUnsafe(frameHeadBytes(stored))
  let at = HEADER_BYTES
  for (const write of stored) {
    writeUint32(head, at, write.key.length)
    writeUint32(head, at + 4, write.type === 'put' ? write.value.length : DELETED)
    head.set(write.key, at + LENGTHS_BYTES)
    at += LENGTHS_BYTES + write.key.length
    if (write.type === 'del') continue
    head.set(write.value, at)
    at += write.value.length
  }
  let sum = crc32c(head.subarray(HEADER_BYTES))
  let valueBytes = 0
  for (const value of values) {
    sum = crc32c(value, sum)
    valueBytes += value.length
  }
  const fields = [MAGIC, batch >>> 0, head.length - HEADER_BYTES, valueBytes, sum]
  fields.forEach((field, slot) => writeUint32(head, 4 * slot, field))
  writeUint32(head, HEADER_SUM_AT, crc32c(head.subarray(0, HEADER_SUM_AT)))
  return head
}

/** The frames behind a cursor. */
export interface JournalReplay {
  readonly writes: readonly DiskWrite[]
  /** The file's offset behind the last good frame. */
  readonly end: number
  /** Why the bytes behind `end` are unusable. `changed` includes damage before the last frame. */
  readonly torn: TornBatchKind | undefined
}

/** Where a replay begins to read: at the sector with the last byte before the cursor. */
export function replayOffset({ offset }: JournalCursor): number {
  return Math.max(Math.ceil(offset / SECTOR_BYTES) - 1, 0) * SECTOR_BYTES
}

/** Reads `tail`, which is the cursor's file from {@link replayOffset} on. */
export function readFrames(tail: Uint8Array, cursor: JournalCursor): JournalReplay {
  const bytes = tail.subarray(cursor.offset - replayOffset(cursor))
  // Zeros where a frame has been written are no filling, so frames may be lost behind them too.
  if (bytes.length > 0 && tail.every((byte) => byte === 0)) {
    return { writes: [], end: cursor.offset, torn: 'zeroed' }
  }
  const writes: DiskWrite[] = []
  let at = 0
  for (let batch = cursor.batches + 1; at < bytes.length; batch++) {
    const frame = bytes.subarray(at)
    const end = cursor.offset + at
    const header = headerOf(frame)
    if (header?.sum !== crc32c(frame.subarray(HEADER_BYTES, header?.end ?? 0))) {
      return { writes, end, torn: howTorn(frame, end) }
    }
    // The store has lost a batch that came before this frame, so the frame cannot be used.
    if (header.batch !== batch >>> 0) return { writes, end, torn: 'zeroed' }
    for (const write of writesIn(frame.subarray(HEADER_BYTES, header.valuesAt))) writes.push(write)
    at += header.end
  }
  return { writes, end: cursor.offset + at, torn: undefined }
}

interface JournalFrameHeader {
  readonly batch: number
  readonly valuesAt: number
  readonly end: number
  readonly sum: number
}

function headerOf(frame: Uint8Array): JournalFrameHeader | undefined {
  if (frame.length < HEADER_BYTES || readUint32(frame, 0) !== MAGIC) return undefined
  const headerSum = crc32c(frame.subarray(0, HEADER_SUM_AT))
  if (readUint32(frame, HEADER_SUM_AT) !== headerSum) return undefined
  const valuesAt = HEADER_BYTES + readUint32(frame, 8)
  const end = valuesAt + readUint32(frame, 12)
  return { batch: readUint32(frame, 4), valuesAt, end, sum: readUint32(frame, 16) }
}

function* writesIn(bytes: Uint8Array): Generator<DiskWrite> {
  for (let at = 0; at < bytes.length;) {
    const valueBytes = readUint32(bytes, at + 4)
    const valueAt = at + LENGTHS_BYTES + readUint32(bytes, at)
    const key = bytes.subarray(at + LENGTHS_BYTES, valueAt)
    at = valueBytes === DELETED ? valueAt : valueAt + valueBytes
    if (valueBytes === DELETED) yield { type: 'del', key }
    else yield { type: 'put', key, value: bytes.subarray(valueAt, at) }
  }
}

/**
 * Judges what follows the last good frame, at `offset` of its file, by the rules for LevelDB's
 * write-ahead files. Sectors of zeros at the end count as never written.
 */
function howTorn(rest: Uint8Array, offset: number): TornBatchKind | undefined {
  const used = rest.findLastIndex((byte) => byte !== 0) + 1
  if (used === 0) return undefined
  const sectorEnd = (at: number): number => at + SECTOR_BYTES - ((offset + at) % SECTOR_BYTES)
  const frame = rest.subarray(0, sectorEnd(used - 1))
  const header = headerOf(frame)
  const end = header?.end ?? HEADER_BYTES
  if (end > frame.length) return 'short'
  // A frame is begun only after the one before it is durable.
  if (header === undefined ? hasLaterHeader(frame) : end < used) return 'changed'
  for (let from = 0; from < end; from = sectorEnd(from)) {
    if (frame.subarray(from, sectorEnd(from)).every((byte) => byte === 0)) return 'zeroed'
  }
  return 'changed'
}

function hasLaterHeader(bytes: Uint8Array): boolean {
  const first = MAGIC >>> 24
  for (let at = bytes.indexOf(first, 1); at >= 0; at = bytes.indexOf(first, at + 1)) {
    if (headerOf(bytes.subarray(at)) !== undefined) return true
  }
  return false
}
