import { crc32c, readVarint } from '../../../../../base/index.ts'
import { maskedSum } from './wal.ts'
import { readWriteTag, type LevelDbWriteRecord } from './write.ts'

/** A table's footer: two padded block handles and a magic number. */
const FOOTER_BYTES = 48
const MAGIC = 0xdb4775248b80fb57n
/** Each block ends with its compression type (1) and a checksum over block and type (4). */
const TRAILER_BYTES = 5
const PLAIN = 0

/** Where a block lies in its table. */
interface LevelDbBlockHandle {
  readonly offset: number
  readonly size: number
}

/** An entry of a block. Its key shares a prefix with the previous key and continues at `keyAt`. */
interface LevelDbBlockEntry {
  readonly sharedBytes: number
  readonly keyAt: number
  readonly valueAt: number
  readonly end: number
}

/**
 * What is wrong with the bytes of one of LevelDB's `*.ldb` files (its doc/table_format.md), in
 * words; undefined when every block has the sum that it was written with. LevelDB itself trusts
 * them: a block that is damaged may hide records, or end the whole process.
 */
export function tableFault(bytes: Uint8Array): string | undefined {
  if (bytes.length < FOOTER_BYTES) return 'cut short'
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  if (view.getBigUint64(bytes.length - 8, true) !== MAGIC) return 'no end of a table'
  const [meta, index] = readFooter(bytes)
  const fault = blockFault(bytes, meta) ?? blockFault(bytes, index)
  if (fault !== undefined || index === undefined || meta === undefined) return fault
  // Keelson never compresses tables. A compressed one is left to LevelDB.
  if (!isPlain(bytes, index)) return undefined
  for (const handle of [...handlesIn(bytes, index), ...handlesIn(bytes, meta)]) {
    const inBlock = blockFault(bytes, handle)
    if (inBlock !== undefined) return inBlock
  }
  return undefined
}

/**
 * The writes in a table that has no fault: by their keys, and of each the newest first. Undefined
 * where it is compressed.
 */
export function tableWrites(bytes: Uint8Array): Iterable<LevelDbWriteRecord> | undefined {
  const [, index] = readFooter(bytes)
  if (index === undefined || !isPlain(bytes, index)) return undefined
  const blocks = [...handlesIn(bytes, index)].filter((handle) => handle !== undefined)
  return blocks.every((block) => isPlain(bytes, block)) ? writesIn(bytes, blocks) : undefined
}

function* writesIn(
  bytes: Uint8Array,
  blocks: readonly LevelDbBlockHandle[],
): Generator<LevelDbWriteRecord> {
  for (const block of blocks) {
    let before = new Uint8Array()
    for (const { end, keyAt, sharedBytes, valueAt } of entriesIn(bytes, block)) {
      const key = new Uint8Array(sharedBytes + valueAt - keyAt)
      key.set(before.subarray(0, sharedBytes))
      key.set(bytes.subarray(keyAt, valueAt), sharedBytes)
      before = key
      const { isDelete, sequence, userKey } = readWriteTag(key)
      yield { key: userKey, sequence, value: isDelete ? undefined : bytes.subarray(valueAt, end) }
    }
  }
}

function readFooter(bytes: Uint8Array): readonly (LevelDbBlockHandle | undefined)[] {
  const cursor = { at: bytes.length - FOOTER_BYTES }
  return [readHandle(bytes, cursor), readHandle(bytes, cursor)]
}

function isPlain(bytes: Uint8Array, { offset, size }: LevelDbBlockHandle): boolean {
  return bytes[offset + size] === PLAIN
}

function blockFault(bytes: Uint8Array, handle: LevelDbBlockHandle | undefined): string | undefined {
  if (handle === undefined) return 'an invalid block handle'
  const { offset, size } = handle
  if (offset + size + TRAILER_BYTES > bytes.length) return 'a block beyond the end of the file'
  const end = offset + size + 1
  const stored = new DataView(bytes.buffer, bytes.byteOffset + end, 4).getUint32(0, true)
  if (stored === maskedSum(crc32c(bytes.subarray(offset, end)))) return undefined
  return `checksum mismatch in the block at byte ${offset}`
}

/** The values of a block whose sum was right: each is the handle of another. */
function* handlesIn(
  bytes: Uint8Array,
  block: LevelDbBlockHandle,
): Generator<LevelDbBlockHandle | undefined> {
  for (const { valueAt } of entriesIn(bytes, block)) yield readHandle(bytes, { at: valueAt })
}

function* entriesIn(
  bytes: Uint8Array,
  { offset, size }: LevelDbBlockHandle,
): Generator<LevelDbBlockEntry> {
  const end = offset + size
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  const restarts = view.getUint32(end - 4, true)
  const cursor = { at: offset }
  while (cursor.at < end - 4 * (restarts + 1)) {
    const sharedBytes = readVarint(bytes, cursor) ?? 0
    const keyBytes = readVarint(bytes, cursor) ?? 0
    const valueBytes = readVarint(bytes, cursor) ?? 0
    const keyAt = cursor.at
    const valueAt = keyAt + keyBytes
    cursor.at = valueAt + valueBytes
    yield { sharedBytes, keyAt, valueAt, end: cursor.at }
  }
}

function readHandle(bytes: Uint8Array, cursor: { at: number }): LevelDbBlockHandle | undefined {
  const offset = readVarint(bytes, cursor)
  const size = readVarint(bytes, cursor)
  return offset === undefined || size === undefined ? undefined : { offset, size }
}
