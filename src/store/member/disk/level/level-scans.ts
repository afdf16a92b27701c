// Scans of a LevelDB that never keep one of its snapshots.
//
// While a snapshot lives, a compaction keeps several versions of a key, and may split them over two
// tables. LevelDB 1.20, which `level` contains, can then move the newer version to a deeper level
// alone, so that a get finds the older one (google/leveldb issue 320). An iterator needs no
// snapshot once it exists, because it keeps the tables that it began with.
import type { Level } from 'level'
import { assert, compareBytes, concatBytes, EMPTY_BYTES } from '../../../../base/index.ts'
import type { DiskScanOptions, DiskStoreReadView } from '../../../../base/index.ts'
import { asDiskError } from './errors.ts'

/**
 * The limits of one scan slice. Another thread reads it, and waking that thread costs as much as
 * processing 64 KiB.
 */
const SLICE_RECORDS = 256
const SLICE_BYTES = 256 * 1024
/** No key of a store begins with this byte. */
const BEHIND_ALL = Uint8Array.of(0xff)

export type LevelDb = Level<Uint8Array, Uint8Array>
export type LevelDbSlice = readonly (readonly [Uint8Array, Uint8Array])[]

interface LevelDbIterator {
  nextv(size: number): Promise<LevelDbSlice>
  seek(key: Uint8Array): void
  close(): Promise<void>
}

/** The records of a range, as they are when the first slice is asked for. */
export async function* scanLevel(
  db: LevelDb,
  folder: string,
  range: DiskScanOptions,
): AsyncGenerator<LevelDbSlice> {
  const iterator = openIterator(db, range)
  try {
    yield* slicesOf(() => readSlice(iterator, folder))
  } finally {
    await iterator.close()
  }
}

/** All records of one moment. Its scans take turns on one iterator. */
export class LevelReadView implements DiskStoreReadView {
  readonly #iterator: LevelDbIterator
  readonly #folder: string
  /** Settles with the newest read. */
  #last: Promise<unknown> = Promise.resolve()
  /** The key from which the iterator goes on without a seek. */
  #position: Uint8Array | undefined

  constructor(db: LevelDb, folder: string) {
    this.#iterator = openIterator(db, {})
    this.#folder = folder
  }

  scan({ gte, limit, lt, reverse }: DiskScanOptions): AsyncGenerator<LevelDbSlice> {
    assert(reverse !== true, 'a view is read in the order of its keys')
    let from = gte ?? EMPTY_BYTES
    let left = limit ?? Infinity
    return slicesOf(async () => {
      if (left === 0) return this.#checkErrors()
      const { next, records } = await this.#readFrom(from)
      const within = records.filter(([key]) => lt === undefined || compareBytes(key, lt) < 0)
      const slice = within.slice(0, left)
      left = slice.length < records.length ? 0 : left - slice.length
      from = next
      return slice.length === 0 ? this.#checkErrors() : slice
    })
  }

  close(): Promise<void> {
    return this.#iterator.close()
  }

  /** An iterator skips a table that it cannot read, and reports that only at the store's end. */
  async #checkErrors(): Promise<LevelDbSlice> {
    await this.#readFrom(BEHIND_ALL)
    return []
  }

  #readFrom(key: Uint8Array): Promise<{ records: LevelDbSlice; next: Uint8Array }> {
    const turn = this.#last.then(async () => {
      if (key !== this.#position) this.#iterator.seek(key)
      this.#position = undefined
      const records = await readSlice(this.#iterator, this.#folder)
      const [last] = records.at(-1) ?? []
      const next = last === undefined ? key : concatBytes([last, Uint8Array.of(0)])
      // At the store's end, only a seek makes the iterator look at its errors again.
      if (last !== undefined) this.#position = next
      return { records, next }
    })
    this.#last = turn.catch(() => {
      // The scan gets this error.
    })
    return turn
  }
}

/** LevelDB returns Buffers, whose `slice` and JSON form differ from a Uint8Array's. */
export function plain(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** An iterator that is given no snapshot takes one itself, and keeps it until it is closed. */
function openIterator(db: LevelDb, range: DiskScanOptions): LevelDbIterator {
  const brief = db.snapshot()
  // The iterator would refuse to read once it sees that its snapshot is closed.
  const uncounted = { ref: { value: () => {} }, unref: { value: () => {} } }
  const snapshot = Object.create(brief, uncounted) as typeof brief
  const options = { ...range, highWaterMarkBytes: SLICE_BYTES, snapshot }
  try {
    return db.iterator(options)
  } finally {
    // This releases the snapshot before it returns.
    void brief.close()
  }
}

async function readSlice(iterator: LevelDbIterator, folder: string): Promise<LevelDbSlice> {
  const slice = await asDiskError(folder, () => iterator.nextv(SLICE_RECORDS))
  return slice.map(([key, value]) => [plain(key), plain(value)] as const)
}

/** Yields slices until one is empty. The next slice is read while this one is worked on. */
async function* slicesOf(read: () => Promise<LevelDbSlice>): AsyncGenerator<LevelDbSlice> {
  const begin = (): Promise<LevelDbSlice> => {
    const slice = read()
    // The error surfaces when the slice is awaited.
    slice.catch(() => {})
    return slice
  }
  for (let next = begin(); ;) {
    const slice = await next
    if (slice.length === 0) return
    next = begin()
    yield slice
  }
}
