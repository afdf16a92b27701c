import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { crc32c, EMPTY_BYTES } from '../../../base/index.ts'
import { codec, DecodeError, type WalRecord } from '../../../proto/index.ts'
import { unreadable } from './errors.ts'

/** The values of `WalRecord.type`. */
export const RecordType = { metadata: 1, entry: 2, hardState: 3, crc: 4, snapshot: 5 } as const

/** Each record follows a little-endian word: 7 bytes of length, then the count of padding bytes. */
const FRAME_HEAD_BYTES = 8
const SECTOR_BYTES = 512
const READ_AHEAD_BYTES = 1024 * 1024

const recordCodec = codec('walpb.WalRecord')

/** A record whose checksum is right. */
export interface CheckedEtcdWalRecord extends WalRecord {
  /** The offset after the record in its segment. */
  readonly end: number
}

/**
 * Reads the records of consecutive WAL segments. As in etcd, a write that a crash tore at the end
 * of the last segment ends the log: it was never synced, so never acknowledged. Any other damage
 * throws `unreadable`.
 */
export function* walRecords(
  segments: readonly string[],
): Generator<CheckedEtcdWalRecord, void, void> {
  let crc: number | undefined
  for (const path of segments) {
    const isLast = path === segments.at(-1)
    for (const { bytes, start, end } of frames(path)) {
      const record = bytes === undefined ? undefined : decodeRecord(bytes)
      // A segment opens with the checksum at which the one before it ended.
      const isSeed = record?.type === RecordType.crc
      if (record !== undefined) crc = isSeed ? (crc ?? record.crc) : crc32c(record.data, crc)
      if (record !== undefined && record.crc === crc) yield { ...record, end }
      else if (isSeed) throw unreadable(`the WAL segment before ${path} is missing or incomplete`)
      else if (isLast && (bytes === undefined || hasUnwrittenSector(bytes, start))) return
      else throw unreadable(`${path} is damaged at offset ${start - FRAME_HEAD_BYTES}`)
    }
  }
}

interface EtcdWalFrame {
  /** The encoded record; undefined if the file ends inside it. */
  readonly bytes: Uint8Array | undefined
  readonly start: number
  readonly end: number
}

function* frames(path: string): Generator<EtcdWalFrame, void, void> {
  const file = openSync(path, 'r')
  try {
    const { size } = fstatSync(file)
    const read = bufferedReader(file, size)
    for (let at = 0; at + FRAME_HEAD_BYTES <= size;) {
      const head = read(at, FRAME_HEAD_BYTES)
      const word = new DataView(head.buffer, head.byteOffset).getBigUint64(0, true)
      // Segments are preallocated with zeros.
      if (word === 0n) return
      const length = Number(BigInt.asUintN(56, word))
      const start = at + FRAME_HEAD_BYTES
      const end = start + length + Number((word >> 56n) & 7n)
      yield { bytes: end <= size ? read(start, length) : undefined, start, end }
      at = end
    }
  } finally {
    closeSync(file)
  }
}

/** Reads ranges of a file at rising offsets, with few system calls. */
function bufferedReader(file: number, size: number): (at: number, length: number) => Uint8Array {
  let buffer: Uint8Array = EMPTY_BYTES
  let bufferAt = 0
  return (at, length) => {
    if (at + length > bufferAt + buffer.length) {
      buffer = new Uint8Array(Math.min(Math.max(length, READ_AHEAD_BYTES), size - at))
      bufferAt = at
      for (let done = 0; done < buffer.length;) {
        const more = readSync(file, buffer, done, buffer.length - done, at + done)
        if (more === 0) throw unreadable('a WAL segment shrank while it was read')
        done += more
      }
    }
    return buffer.subarray(at - bufferAt, at - bufferAt + length)
  }
}

function decodeRecord(bytes: Uint8Array): WalRecord | undefined {
  try {
    return recordCodec.decode(bytes)
  } catch (error) {
    if (error instanceof DecodeError) return undefined
    throw error
  }
}

/** Whether the part of a record in some disk sector is all zeros: etcd's sign of a torn write. */
function hasUnwrittenSector(bytes: Uint8Array, start: number): boolean {
  for (let at = 0; at < bytes.length;) {
    const next = at + SECTOR_BYTES - ((start + at) % SECTOR_BYTES)
    if (bytes.subarray(at, next).every((byte) => byte === 0)) return true
    at = next
  }
  return false
}
