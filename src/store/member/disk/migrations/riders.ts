// Releases up to 0.5.0 stored the few small records that change with every batch (the _marks_) in
// one record behind the batch's last page of history (a _rider_). No format number tells whether a
// state has riders.
import { bytesToLatin1, DiskError, latin1ToBytes } from '../../../../base/index.ts'
import type {
  DiskRecordVisitor,
  DiskWrite,
  MemberDataDisk,
  OrderedKeyValueDb,
} from '../../../../base/index.ts'
import { APPLY_PREFIX } from '../../../state/apply/index.ts'
import { PAGE_KEY_BYTES, RECORD_PREFIX } from '../../../state/mvcc/index.ts'
import { unpackRecords } from '../snapshot-chunks.ts'

/**
 * Opens a state store, and replaces its riders with plain marks. That is one atomic batch, so a
 * crash leaves either form. `visit` sees the records as they are afterwards, with the marks last.
 */
export async function openWithoutRiders(
  disk: MemberDataDisk,
  path: string,
  visit: DiskRecordVisitor,
): Promise<OrderedKeyValueDb> {
  const marks = new Map<string, Uint8Array>()
  const writes: DiskWrite[] = []
  let newestRider: Uint8Array | undefined
  const store = await disk.open(path, (key, value) => {
    if (isMark(key)) marks.set(bytesToLatin1(key), value.slice())
    else if (isRider(key)) {
      writes.push({ type: 'del', key: key.slice() })
      newestRider = value.slice()
    } else visit(key, value)
  })
  try {
    // The marks in records of their own are older.
    for (const mark of newestRider === undefined ? [] : unpackMarks(path, newestRider)) {
      marks.set(bytesToLatin1(mark.key), mark.value)
      writes.push(mark)
    }
    for (const [name, value] of marks) visit(latin1ToBytes(name), value)
    if (writes.length > 0) await store.batch(writes, { sync: true })
    return store
  } catch (error) {
    await store.close()
    throw error
  }
}

/** The total checksum, and the records of the applied index. */
function isMark(key: Uint8Array): boolean {
  return key[0] === 0 || key[0] === APPLY_PREFIX
}

function isRider(key: Uint8Array): boolean {
  return key[0] === RECORD_PREFIX && key.length > PAGE_KEY_BYTES
}

function unpackMarks(path: string, rider: Uint8Array): ReturnType<typeof unpackRecords> {
  try {
    return unpackRecords(rider)
  } catch (cause) {
    const text = `the state in member/${path} is damaged: its applied index is unreadable`
    throw new DiskError('damaged', text, { cause })
  }
}
