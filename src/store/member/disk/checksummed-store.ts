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

/** The sum of each record, by its key, and their totals. */
class RecordChecksums {
  readonly #sums = new Map<string, number>()
  /** The total of the records whose keys begin with each byte. */
  readonly prefixTotals = new Uint32Array(256)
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
    const change = (sum ?? 0) - before
    const prefix = key[0] ?? 0
    this.prefixTotals[prefix] = (this.prefixTotals[prefix] ?? 0) + change
    this.total = (this.total + change) >>> 0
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

  /**
   * A view feeds another member or a backup, so its scans also detect missing and outdated records:
   * one that covers whole first bytes of keys throws at its end. Must not be called while a batch
   * is in flight.
   */
  snapshot(): DiskStoreReadView {
    const pinned = this.#store.snapshot()
    const totals = this.#sums.prefixTotals.slice()
    return {
      scan: (range) => scanFrom(pinned, this.#path, range, rangeTotal(totals, range)),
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

/** Throws at the end if the sums of the records do not add up to `expected`. */
async function* scanFrom(
  reads: ChecksummedReader,
  path: string,
  range: DiskScanOptions,
  expected?: number,
): ChecksummedScan {
  let total = 0
  for await (const slice of reads.scan(range)) {
    yield slice.filter(isRecord).map(([key, stored]) => {
      const value = checked(path, key, stored)
      total = (total + readSum(stored, value.length)) >>> 0
      return [key, value] as const
    })
  }
  if (expected !== undefined && total !== expected) throw damaged(path, 'records are missing')
}

/** The total of a range's records; undefined if it has only some of the keys with a first byte. */
function rangeTotal(totals: Uint32Array, { gte, limit, lt }: DiskScanOptions): number | undefined {
  if (limit !== undefined || [gte, lt].some((key) => key && key.length !== 1)) return undefined
  return totals.subarray(gte?.[0], lt?.[0]).reduce((sum, total) => (sum + total) >>> 0, 0)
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
