import { compareBytes, readVarint } from '../../../../../base/index.ts'
import { BATCH_HEADER_BYTES, readRecords } from './wal.ts'

/** A write as LevelDB keeps it, in its files. */
export interface LevelDbWriteRecord {
  readonly key: Uint8Array
  /** Later writes have higher sequence numbers. */
  readonly sequence: number
  /** Undefined: the key was deleted. */
  readonly value: Uint8Array | undefined
}

/** Behind each key in a table: the kind of the write (1), and its sequence number (7). */
const TAG_BYTES = 8
const DELETE = 0

/** LevelDB's order: by key, and within a key the newest write first. */
export function compareWrites(a: LevelDbWriteRecord, b: LevelDbWriteRecord): number {
  return compareBytes(a.key, b.key) || b.sequence - a.sequence
}

/** Splits an internal key, as tables and manifests store it. */
export function readWriteTag(key: Uint8Array): {
  readonly userKey: Uint8Array
  readonly sequence: number
  readonly isDelete: boolean
} {
  const end = key.length - TAG_BYTES
  const view = new DataView(key.buffer, key.byteOffset + end, TAG_BYTES)
  const sequence = view.getUint32(4, true) * 2 ** 24 + (view.getUint32(0, true) >>> 8)
  return { userKey: key.subarray(0, end), sequence, isDelete: view.getUint8(0) === DELETE }
}

/** The writes in one of LevelDB's `*.log` files up to its torn end, in the order of tables. */
export function walWrites(bytes: Uint8Array): readonly LevelDbWriteRecord[] {
  const writes: LevelDbWriteRecord[] = []
  readRecords(bytes, (_, batch) => {
    const view = new DataView(batch.buffer, batch.byteOffset, BATCH_HEADER_BYTES)
    let sequence = Number(view.getBigUint64(0, true))
    const cursor = { at: BATCH_HEADER_BYTES }
    while (cursor.at < batch.length) {
      const isDelete = batch[cursor.at++] === DELETE
      const key = takeBytes(batch, cursor)
      const value = isDelete ? undefined : takeBytes(batch, cursor)
      writes.push({ key, sequence: sequence++, value })
    }
    return undefined
  })
  return writes.toSorted(compareWrites)
}

function takeBytes(batch: Uint8Array, cursor: { at: number }): Uint8Array {
  const length = readVarint(batch, cursor) ?? 0
  const start = cursor.at
  cursor.at += length
  return batch.subarray(start, cursor.at)
}
