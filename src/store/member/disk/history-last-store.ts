import { APPLY_PREFIX } from '../../state/apply/index.ts'
import {
  aroundStore,
  bytesToLatin1,
  compareBytes,
  concatBytes,
  DiskError,
  EMPTY_BYTES,
  latin1ToBytes,
  type DiskBatchOptions,
  type MemberDataDisk,
  type DiskScanOptions,
  type DiskStoreReadView,
  type DiskKeyRange,
  type OrderedKeyValueDb,
  type DiskWrite,
  type DiskRecordVisitor,
} from '../../../base/index.ts'
import { PAGE_KEY_BYTES, RECORD_PREFIX } from '../../state/mvcc/index.ts'
import { unpackRecords } from './snapshot-chunks.ts'

/**
 * Keys that would sort after the history are stored with this prefix, which moves them before it.
 */
const MOVED = Uint8Array.of(1)
const FRONT: DiskKeyRange = { lt: MOVED }
const MIDDLE: DiskKeyRange = { gte: Uint8Array.of(2), lt: Uint8Array.of(RECORD_PREFIX + 1) }
const ABOVE: DiskKeyRange = { gte: Uint8Array.of(RECORD_PREFIX + 1) }

/** A store has at most one rider for this many pages. */
const PAGES_PER_RIDER = 3

type MvccLastLayoutScan = ReturnType<OrderedKeyValueDb['scan']>
type StoredRecord = readonly [Uint8Array, Uint8Array]
/** Marks by their key as latin1. */
type Marks = ReadonlyMap<string, Uint8Array>

/**
 * Opens a state store in the key layout of formats 4 to 6, which stores nothing after the history.
 * LevelDB then merges fewer tables, and earlier releases look for the keys in these places.
 *
 * Releases up to 0.5.0 also stored the few small records that change with every batch (the _marks_)
 * in one record behind the batch's last page (a _rider_). That saves nothing since pages lie in
 * value files. Riders are still read, and the first batch replaces them with plain marks.
 *
 * `visit` sees all records, and those of the history in key order.
 */
export async function openHistoryLast(
  disk: MemberDataDisk,
  path: string,
  visit?: DiskRecordVisitor,
): Promise<OrderedKeyValueDb> {
  const marks = new Map<string, Uint8Array>()
  const riders: Uint8Array[] = []
  let ridden: Uint8Array | undefined
  const store = await disk.open(path, (stored, value) => {
    if (isMark(stored)) marks.set(bytesToLatin1(stored), value.slice())
    else if (isRider(stored)) {
      riders.push(stored.slice())
      ridden = value.slice()
    } else visit?.(keyOf(stored), value)
  })
  try {
    const riding = ridden === undefined ? new Map() : unpackMarks(path, ridden)
    for (const [name, value] of marks) visit?.(latin1ToBytes(name), riding.get(name) ?? value)
    const layout = new HistoryLastStore(store, riders, riding)
    return aroundStore(store, {
      batch: (writes, options) => layout.batch(writes, options),
      get: (key) => layout.get(key),
      partsOf: (key) => store.partsOf?.(storedKey(key)),
      scan: (range) => layout.scan(range),
      snapshot: () => layout.snapshot(),
    })
  } catch (error) {
    await store.close()
    throw error
  }
}

/** Moves the records that an older format stored after the history. */
export async function moveKeysBeforeHistory(disk: MemberDataDisk, path: string): Promise<void> {
  const store = await disk.open(path)
  try {
    for await (const slice of store.scan(ABOVE)) {
      const moves = slice.flatMap(([key, value]): DiskWrite[] => [
        { type: 'del', key },
        { type: 'put', key: storedKey(key), value },
      ])
      await store.batch(moves, { sync: false })
    }
    await store.batch([], { sync: true })
  } finally {
    await store.close()
  }
}

/** The operations that differ in a store whose history comes last. */
class HistoryLastStore implements Pick<OrderedKeyValueDb, 'batch' | 'get' | 'scan' | 'snapshot'> {
  readonly #store: OrderedKeyValueDb
  /** The keys of the riders that an earlier release has left. */
  #riders: readonly Uint8Array[]
  /** The marks as the newest rider has them: those in records of their own are older. */
  #riding: Marks

  constructor(store: OrderedKeyValueDb, riders: readonly Uint8Array[], riding: Marks) {
    this.#store = store
    this.#riders = riders
    this.#riding = riding
  }

  batch(writes: readonly DiskWrite[], options: DiskBatchOptions): Promise<void> {
    const stored = this.#replaceRiders()
    for (const write of writes) stored.push({ ...write, key: storedKey(write.key) })
    return this.#store.batch(stored, options)
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return riddenIn(this.#riding, key) ?? this.#store.get(storedKey(key))
  }

  scan(range: DiskScanOptions): MvccLastLayoutScan {
    return scanFrom(this.#store, this.#riding, range)
  }

  /** Must not be called while a batch is in flight: it may be replacing the riders. */
  snapshot(): DiskStoreReadView {
    const pinned = this.#store.snapshot()
    const riding = this.#riding
    return {
      scan: (range) => scanFrom(pinned, riding, range),
      close: () => pinned.close(),
    }
  }

  /** The writes that delete the riders, and put their marks into records of their own. */
  #replaceRiders(): DiskWrite[] {
    if (this.#riders.length === 0) return []
    const writes = this.#riders.map((key): DiskWrite => ({ type: 'del', key }))
    for (const [name, value] of this.#riding) {
      writes.push({ type: 'put', key: latin1ToBytes(name), value })
    }
    this.#riders = []
    this.#riding = new Map()
    return writes
  }
}

/** The value of a mark in the newest rider, which is newer than the mark's own record. */
function riddenIn(riding: Marks, key: Uint8Array): Uint8Array | undefined {
  return riding.size > 0 && isMark(key) ? riding.get(bytesToLatin1(key)) : undefined
}

async function* scanFrom(
  reads: Pick<OrderedKeyValueDb, 'scan'>,
  riding: Marks,
  range: DiskScanOptions,
): MvccLastLayoutScan {
  const spans = [FRONT, MIDDLE, ABOVE]
  let left = range.limit ?? Infinity
  for (const span of range.reverse === true ? spans.toReversed() : spans) {
    const { gte, lt } = overlap(span, range)
    if (left <= 0 || (lt !== undefined && compareBytes(gte, lt) >= 0)) continue
    const stored = span === ABOVE ? movedSpan(gte, lt) : { gte, ...(lt && { lt }) }
    // Riders add to the limit.
    const limit = left === Infinity ? {} : { limit: left + Math.ceil(left / PAGES_PER_RIDER) + 1 }
    for await (const slice of reads.scan({ ...range, ...stored, ...limit })) {
      const records = slice.filter(([key]) => !isRider(key)).slice(0, left)
      left -= records.length
      if (records.length > 0) yield records.map((record) => recordOf(record, riding))
    }
  }
}

function recordOf([key, value]: StoredRecord, riding: Marks): StoredRecord {
  return [keyOf(key), riddenIn(riding, key) ?? value]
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

/** Marks are the small records that change with each batch: the applied index and the total sum. */
function isMark(key: Uint8Array): boolean {
  return key[0] === 0 || key[0] === APPLY_PREFIX
}

function isRider(stored: Uint8Array): boolean {
  return stored[0] === RECORD_PREFIX && stored.length > PAGE_KEY_BYTES
}

function unpackMarks(path: string, packed: Uint8Array): Map<string, Uint8Array> {
  try {
    const marks = new Map<string, Uint8Array>()
    for (const { key, value } of unpackRecords(packed)) marks.set(bytesToLatin1(key), value)
    return marks
  } catch (cause) {
    const text = `the state in member/${path} is damaged: its applied index is unreadable`
    throw new DiskError('damaged', text, { cause })
  }
}
