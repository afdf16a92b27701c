import { bytesToLatin1, crc32c, DiskError, equalBytes, writeUint32 } from '../../../base/index.ts'
import type {
  DiskBatchOptions,
  MemberDataDisk,
  DiskScanOptions,
  DiskStoreReadView,
  DiskKeyRange,
  OrderedKeyValueDb,
  DiskWrite,
  DiskRecordVisitor,
  ValuePartReader,
} from '../../../base/index.ts'
import { openHistoryLast } from './history-last-store.ts'

const SUM_BYTES = 4
/** The key of the total checksum. It sorts first, and is hidden from callers. */
const TOTAL_KEY = Uint8Array.of(0)

type ChecksummedScan = ReturnType<OrderedKeyValueDb['scan']>

/**
 * Opens a state store with end-to-end checksums. LevelDB verifies its own only when it reads a
 * write-ahead file: a damaged block can hide records, and gets a new checksum when it is compacted.
 * So each value ends in a CRC-32C of its key and itself, and each batch updates a total over all
 * records. Corruption thus becomes a `damaged` DiskError, never an answer. Opening reads all
 * records, and passes them to `visit` as {@link MemberDataDisk.open} does.
 */
export async function openStateStore(
  disk: MemberDataDisk,
  path: string,
  visit?: DiskRecordVisitor,
): Promise<ChecksummedStore> {
  const sums = new RecordChecksums()
  let expected = 0
  const store = await openHistoryLast(disk, path, (key, stored) => {
    if (equalBytes(key, TOTAL_KEY)) {
      expected = readSum(stored, 0)
      return
    }
    const value = checked(path, key, stored)
    sums.set(key, readSum(stored, value.length))
    visit?.(key, value)
  })
  if (sums.total === expected) return new ChecksummedStore(store, path, sums)
  // Close it, or reopening or removing it would find it locked.
  await store.close()
  throw damaged(path, 'records are missing')
}

/** The sum of each record, by its key, and of all of them. */
class RecordChecksums {
  readonly #sums = new Map<string, number>()
  total = 0

  of(key: Uint8Array): number | undefined {
    return this.#sums.get(bytesToLatin1(key))
  }

  /** Sets a record's sum; undefined means that the record was deleted. */
  set(key: Uint8Array, sum: number | undefined): void {
    const name = bytesToLatin1(key)
    const before = this.#sums.get(name) ?? 0
    if (sum === undefined) this.#sums.delete(name)
    else this.#sums.set(name, sum)
    this.total = (this.total - before + (sum ?? 0)) >>> 0
  }
}

/** A {@link OrderedKeyValueDb} that detects corrupt and missing records. */
export class ChecksummedStore implements OrderedKeyValueDb {
  readonly #store: OrderedKeyValueDb
  readonly #path: string
  readonly #sums: RecordChecksums
  /** Whether the stored total is up to date. */
  #isStored = true

  constructor(store: OrderedKeyValueDb, path: string, sums: RecordChecksums) {
    this.#store = store
    this.#path = path
    this.#sums = sums
  }

  batch(writes: readonly DiskWrite[], options: DiskBatchOptions): Promise<void> {
    if (writes.length === 0 && this.#isStored) return this.#store.batch(writes, options)
    const summed = writes.map((write): DiskWrite => {
      if (write.type === 'del') {
        this.#sums.set(write.key, undefined)
        return write
      }
      const sum = sumOf(write.key, write.value)
      this.#sums.set(write.key, sum)
      return { type: 'put', key: write.key, value: write.value, trailer: sumBytes(sum) }
    })
    this.#isStored = options.more !== true
    if (this.#isStored) {
      summed.push({ type: 'put', key: TOTAL_KEY, value: sumBytes(this.#sums.total) })
    }
    return this.#store.batch(summed, options)
  }

  /** Must not be called for a key that is being written. */
  get(key: Uint8Array): Uint8Array | undefined {
    const stored = this.#store.get(key)
    const sum = this.#sums.of(key)
    if (stored === undefined) {
      if (sum === undefined) return undefined
      throw damaged(this.#path, `the record ${nameOf(key)} is gone`)
    }
    const end = stored.length - SUM_BYTES
    const isNewest = end >= 0 && readSum(stored, end) === sum
    if (!isNewest) this.#mergeVersions(key)
    const value = checked(this.#path, key, stored)
    if (!isNewest) throw damaged(this.#path, `the record ${nameOf(key)} is outdated`)
    return value
  }

  /** A part has no checksum here, so the caller must have its own. */
  partsOf(key: Uint8Array): ValuePartReader | undefined {
    return this.#store.partsOf?.(key)
  }

  scan(range: DiskScanOptions): ChecksummedScan {
    return scanFrom(this.#store, this.#path, range)
  }

  snapshot(): DiskStoreReadView {
    const pinned = this.#store.snapshot()
    return {
      // A full scan feeds another member, so it must also detect missing records.
      scan: (range) =>
        isAll(range) ? scanAll(pinned, this.#path) : scanFrom(pinned, this.#path, range),
      close: () => pinned.close(),
    }
  }

  size(): Promise<number> {
    return this.#store.size()
  }

  compact(range?: DiskKeyRange): Promise<void> {
    return this.#store.compact(range)
  }

  scrubFiles(): ReturnType<OrderedKeyValueDb['scrubFiles']> {
    return this.#store.scrubFiles()
  }

  releaseMemory(): Promise<void> {
    return this.#store.releaseMemory()
  }

  close(): Promise<void> {
    return this.#store.close()
  }

  /**
   * Releases up to 0.5.0 could leave an earlier version of a record above its newest one; see
   * `level-scans.ts`. A compaction of that key mends this, and a close waits for it.
   */
  #mergeVersions(key: Uint8Array): void {
    this.#store.compact({ gte: key, lt: key }).catch(() => {
      // The read that found the record has reported the damage.
    })
  }
}

type ChecksummedReader = Pick<OrderedKeyValueDb, 'scan'>

async function* scanFrom(
  reads: ChecksummedReader,
  path: string,
  range: DiskScanOptions,
): ChecksummedScan {
  for await (const slice of reads.scan(range)) {
    const records = slice.filter(isRecord)
    yield records.map(([key, stored]) => [key, checked(path, key, stored)] as const)
  }
}

/** All records. Throws at the end when some are missing. */
async function* scanAll(reads: ChecksummedReader, path: string): ChecksummedScan {
  let expected = 0
  let total = 0
  for await (const slice of reads.scan({})) {
    yield slice.filter(isRecord).map(([key, value]) => [key, checked(path, key, value)] as const)
    for (const [key, value] of slice) {
      if (equalBytes(key, TOTAL_KEY)) expected = readSum(value, 0)
      else total = (total + readSum(value, value.length - SUM_BYTES)) >>> 0
    }
  }
  if (expected !== total) throw damaged(path, 'records are missing')
}

function isAll({ gte, limit, lt }: DiskScanOptions): boolean {
  return gte === undefined && lt === undefined && limit === undefined
}

function isRecord([key]: readonly [Uint8Array, Uint8Array]): boolean {
  return !equalBytes(key, TOTAL_KEY)
}

function checked(path: string, key: Uint8Array, stored: Uint8Array): Uint8Array {
  const end = stored.length - SUM_BYTES
  if (end >= 0) {
    const value = stored.subarray(0, end)
    if (readSum(stored, end) === sumOf(key, value)) return value
  }
  throw damaged(path, `the record ${nameOf(key)} is unreadable`)
}

function nameOf(key: Uint8Array): string {
  return key.reduce((text, byte) => text + byte.toString(16).padStart(2, '0'), '')
}

function damaged(path: string, fault: string): DiskError {
  return new DiskError('damaged', `the state in member/${path} is damaged: ${fault}`)
}

function readSum(bytes: Uint8Array, at: number): number {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(at)
}

function sumBytes(sum: number): Uint8Array {
  const bytes = new Uint8Array(SUM_BYTES)
  writeUint32(bytes, 0, sum)
  return bytes
}

function sumOf(key: Uint8Array, value: Uint8Array): number {
  return crc32c(value, crc32c(key))
}
