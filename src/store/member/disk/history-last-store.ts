import { aroundStore, compareBytes, concatBytes, EMPTY_BYTES } from '../../../base/index.ts'
import type {
  DiskKeyRange,
  DiskRecordVisitor,
  DiskScanOptions,
  MemberDataDisk,
  OrderedKeyValueDb,
} from '../../../base/index.ts'
import { RECORD_PREFIX } from '../../state/mvcc/index.ts'
import { openWithoutRiders } from './migrations/riders.ts'

/**
 * Keys that would sort after the history are stored with this prefix, which moves them before it.
 */
const MOVED = Uint8Array.of(1)
const FRONT: DiskKeyRange = { lt: MOVED }
const MIDDLE: DiskKeyRange = { gte: Uint8Array.of(2), lt: Uint8Array.of(RECORD_PREFIX + 1) }
const ABOVE: DiskKeyRange = { gte: Uint8Array.of(RECORD_PREFIX + 1) }

/**
 * Opens a state store in the key layout of formats 4 to 6, which stores nothing after the history.
 * LevelDB then merges fewer tables. `visit` sees all records, those of the history in key order.
 */
export async function openHistoryLast(
  disk: MemberDataDisk,
  path: string,
  visit?: DiskRecordVisitor,
): Promise<OrderedKeyValueDb> {
  const store = await openWithoutRiders(disk, path, (key, value) => visit?.(keyOf(key), value))
  return aroundStore(store, {
    batch: (writes, options) => {
      const stored = writes.map((write) => ({ ...write, key: storedKey(write.key) }))
      return store.batch(stored, options)
    },
    get: (key) => store.get(storedKey(key)),
    partsOf: (key) => store.partsOf?.(storedKey(key)),
    scan: (range) => scanFrom(store, range),
    snapshot: () => {
      const pinned = store.snapshot()
      return { scan: (range) => scanFrom(pinned, range), close: () => pinned.close() }
    },
  })
}

async function* scanFrom(
  reads: Pick<OrderedKeyValueDb, 'scan'>,
  range: DiskScanOptions,
): ReturnType<OrderedKeyValueDb['scan']> {
  const spans = [FRONT, MIDDLE, ABOVE]
  let left = range.limit ?? Infinity
  for (const span of range.reverse === true ? spans.toReversed() : spans) {
    const { gte, lt } = overlap(span, range)
    if (left <= 0 || (lt !== undefined && compareBytes(gte, lt) >= 0)) continue
    const stored = span === ABOVE ? movedSpan(gte, lt) : { gte, ...(lt && { lt }) }
    const limit = left === Infinity ? {} : { limit: left }
    for await (const slice of reads.scan({ ...range, ...stored, ...limit })) {
      left -= slice.length
      yield slice.map(([key, value]) => [keyOf(key), value] as const)
    }
  }
}

function overlap(
  a: DiskKeyRange,
  b: DiskKeyRange,
): { readonly gte: Uint8Array; readonly lt?: Uint8Array } {
  const from = a.gte ?? EMPTY_BYTES
  const to = b.gte ?? EMPTY_BYTES
  const gte = compareBytes(from, to) > 0 ? from : to
  if (a.lt === undefined || b.lt === undefined) {
    const lt = a.lt ?? b.lt
    return { gte, ...(lt && { lt }) }
  }
  return { gte, lt: compareBytes(a.lt, b.lt) < 0 ? a.lt : b.lt }
}

function movedSpan(gte: Uint8Array, lt: Uint8Array | undefined): DiskKeyRange {
  const end = Uint8Array.of((MOVED[0] ?? 0) + 1)
  return { gte: concatBytes([MOVED, gte]), lt: lt === undefined ? end : concatBytes([MOVED, lt]) }
}

function storedKey(key: Uint8Array): Uint8Array {
  return (key[0] ?? 0) > RECORD_PREFIX ? concatBytes([MOVED, key]) : key
}

function keyOf(stored: Uint8Array): Uint8Array {
  return stored[0] === MOVED[0] ? stored.subarray(1) : stored
}
