import { assert, writeUint64 } from '../../../base/index.ts'
import type { DiskKeyRange } from '../../../base/index.ts'

const RECORD = 'e'.charCodeAt(0)

/** The key of the `HardStateAndLogEnd`. */
export const HEAD_KEY: Uint8Array = Uint8Array.of('h'.charCodeAt(0))

/** The key of the position before the first entry. */
export const START_KEY: Uint8Array = Uint8Array.of('m'.charCodeAt(0))

/** Reserved for the disk layer, which numbers batches here to detect lost ones. */
export const NOTE_KEY: Uint8Array = Uint8Array.of('i'.charCodeAt(0))

/** All packed records, and nothing else. */
export const RECORD_RANGE = { gte: Uint8Array.of(RECORD), lt: Uint8Array.of(RECORD + 1) } as const

/** The records whose first index is below `first`. */
export function recordsBefore(first: number): DiskKeyRange {
  return { gte: RECORD_RANGE.gte, lt: recordKey(first) }
}

/** The key of the record whose first index is `first`: `e` and eight bytes, highest first. */
export function recordKey(first: number): Uint8Array {
  const key = new Uint8Array(9)
  key[0] = RECORD
  writeUint64(key, 1, first)
  return key
}

/** Whether a key has the form that {@link recordKey} makes. Any other is damaged. */
export function isRecordKey(key: Uint8Array): boolean {
  return key.length === 9 && key[0] === RECORD
}

/** The inverse of {@link recordKey}. */
export function firstOfKey(key: Uint8Array): number {
  assert(isRecordKey(key), 'only records lie in their range of keys')
  return Number(new DataView(key.buffer, key.byteOffset).getBigUint64(1))
}
