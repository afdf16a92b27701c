import { bytesToLatin1, concatBytes } from './bytes.ts'
import { KeelsonError } from './error.ts'

/** One change in a batch. */
export type DiskWrite = DiskPut | { readonly type: 'del'; readonly key: Uint8Array }

/** Sets a key. The value's memory may be reused once its batch has resolved. */
export interface DiskPut {
  readonly type: 'put'
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** Bytes that are stored as the end of the value, which spares the caller a copy. */
  readonly trailer?: Uint8Array
}

/** The value that a put stores. */
export function storedValue({ trailer, value }: DiskPut): Uint8Array {
  return trailer === undefined ? value : concatBytes([value, trailer])
}

/**
 * Keys with `gte <= key < lt`, in byte order (`reverse`: from the last), at most `limit` of them.
 */
export interface DiskScanOptions {
  readonly gte?: Uint8Array
  readonly lt?: Uint8Array
  readonly reverse?: boolean
  readonly limit?: number
}

/** All keys with `gte <= key < lt`. */
export type DiskKeyRange = Pick<DiskScanOptions, 'gte' | 'lt'>

export interface DiskBatchOptions {
  readonly sync: boolean
  /**
   * More batches follow before the store is reopened, so it need not be complete after this one.
   */
  readonly more?: boolean
}

/**
 * Reads a part of a value into the start of `into`, and returns that. Nothing checks these bytes:
 * they are wrong or too few if the value has moved or is damaged.
 */
export type ValuePartReader = (start: number, length: number, into: Uint8Array) => Uint8Array

/** What reads see, pinned at one moment. Must be closed. */
export interface DiskStoreReadView {
  /** Slices of consecutive records, each of at most a few hundred or about 256 KiB. */
  scan(
    range: Omit<DiskScanOptions, 'reverse'>,
  ): AsyncIterable<readonly (readonly [Uint8Array, Uint8Array])[]>
  close(): Promise<void>
}

/** Reads a small range into memory, and returns a function that looks its keys up. */
export async function loadRange(
  view: Pick<DiskStoreReadView, 'scan'>,
  range: DiskKeyRange,
): Promise<(key: Uint8Array) => Uint8Array | undefined> {
  const values = new Map<string, Uint8Array>()
  for await (const slice of view.scan(range)) {
    for (const [key, value] of slice) values.set(bytesToLatin1(key), value)
  }
  return (key) => values.get(bytesToLatin1(key))
}

/**
 * One ordered, durable map of byte strings: a LevelDB directory, or its twin in memory.
 *
 * - A batch is atomic: after a crash all of it is there, or nothing.
 * - Batches survive in the order they were written: a crash loses a suffix of the un-synced ones.
 *   A batch with `sync` makes itself and all before it durable before its promise resolves.
 * - A read sees every batch whose promise has resolved; one still in flight, wholly or not at all.
 * - A failed write or sync rejects with a {@link DiskError}; what the disk then holds is unknown,
 *   so the caller stops and never tries again.
 */
export interface OrderedKeyValueDb {
  batch(writes: readonly DiskWrite[], options: DiskBatchOptions): Promise<void>
  get(key: Uint8Array): Uint8Array | undefined
  /** Undefined unless a part of this value costs less than the whole. */
  partsOf?(key: Uint8Array): ValuePartReader | undefined
  scan(range: DiskScanOptions): AsyncIterable<readonly (readonly [Uint8Array, Uint8Array])[]>
  snapshot(): DiskStoreReadView
  /** Bytes the store takes on the disk, about. */
  size(): Promise<number>
  /** Reclaims overwritten and deleted data in `range`. Reads and writes continue meanwhile. */
  compact(range?: DiskKeyRange): Promise<void>
  /**
   * Releases the memory that long reads have taken. No other operation may run until it resolves.
   */
  releaseMemory(): Promise<void>
  /**
   * Verifies the store's files, one per step. Reads come from memory or skip damage that the next
   * `open` would refuse. Throws `damaged` for damage that the store cannot repair.
   */
  scrubFiles(): AsyncIterable<ScrubbedFile>
  close(): Promise<void>
}

/** A file of a store that was checked. */
export interface ScrubbedFile {
  readonly file: string
  readonly bytes: number
  /** Whether the file was damaged and its contents were rewritten. */
  readonly isMended: boolean
}

/** Visits a record. It must copy any bytes that it keeps. */
export type DiskRecordVisitor = (key: Uint8Array, value: Uint8Array) => void

/**
 * The directories of one member. A path is relative, with `/` between its parts: `log`, `state/3`.
 */
export interface MemberDataDisk {
  /**
   * Opens or creates the store at `path`, which must not be open already. `visit` receives every
   * record in key order, and its errors propagate.
   */
  open(path: string, visit?: DiskRecordVisitor): Promise<OrderedKeyValueDb>
  exists(path: string): Promise<boolean>
  /** Names of the stores and folders directly under `path`; none if it does not exist. */
  list(path: string): Promise<readonly string[]>
  /** Removes a closed store and all beneath it; nothing if it does not exist. */
  remove(path: string): Promise<void>
  /** A small file, whole. Undefined if it does not exist. */
  readFile(path: string): Promise<Uint8Array | undefined>
  /**
   * Replaces a small file atomically and durably (write aside, sync, rename, sync the folder), in
   * the order of the calls.
   */
  writeFile(path: string, bytes: Uint8Array): Promise<void>
  /** Bytes that can still be written, about. Throws `deleted` if the open log has no folder. */
  freeBytes(): Promise<number>
}

/**
 * - `io`: the device failed; the process must stop.
 * - `noSpace`: the device is full.
 * - `damaged`: the data read differs from the data written; the message names the file and the
 *   remedy.
 * - `locked`: another process holds the directory.
 * - `deleted`: the directory was deleted while it was open, so writes succeed and do not last.
 */
export type DiskErrorCode = 'io' | 'noSpace' | 'damaged' | 'locked' | 'deleted'

/** Begins the entry of a status's `errors` that tells of damage which is not repaired yet. */
export const DISK_DAMAGED = 'damage on its disk'

/** Any failure of a disk. */
export class DiskError extends KeelsonError<DiskErrorCode> {}

/** `store` with some of its operations replaced. */
export function aroundStore(
  store: OrderedKeyValueDb,
  replaced: Partial<OrderedKeyValueDb>,
): OrderedKeyValueDb {
  return {
    batch: (writes, options) => store.batch(writes, options),
    get: (key) => store.get(key),
    partsOf: (key) => store.partsOf?.(key),
    scan: (range) => store.scan(range),
    snapshot: () => store.snapshot(),
    size: () => store.size(),
    compact: (range) => store.compact(range),
    releaseMemory: () => store.releaseMemory(),
    scrubFiles: () => store.scrubFiles(),
    close: () => store.close(),
    ...replaced,
  }
}

/**
 * Scans a newly opened store into `visit`, for disks without a faster way. Returns the store, or
 * closes it if the scan fails.
 */
export async function showRecords(
  store: OrderedKeyValueDb,
  visit?: DiskRecordVisitor,
): Promise<OrderedKeyValueDb> {
  if (visit === undefined) return store
  try {
    for await (const slice of store.scan({})) for (const [key, value] of slice) visit(key, value)
    return store
  } catch (error) {
    await store.close()
    throw error
  }
}
