import { KeelsonError } from './error.ts'

/** One change in a batch. */
export type DiskWrite =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: Uint8Array }

/**
 * Keys with `gte <= key < lt`, in byte order (`reverse`: from the last), at most `limit` of them.
 */
export interface DiskRange {
  readonly gte?: Uint8Array
  readonly lt?: Uint8Array
  readonly reverse?: boolean
  readonly limit?: number
}

/** All keys with `gte <= key < lt`. */
export type DiskSpan = Pick<DiskRange, 'gte' | 'lt'>

export interface BatchOptions {
  readonly sync: boolean
  /** Others follow before anybody opens this store anew: it need not be whole after this one. */
  readonly more?: boolean
}

/** What reads see, pinned at one moment. Must be closed. */
export interface DiskSnapshot {
  get(key: Uint8Array): Uint8Array | undefined
  /** Slices of consecutive records, each of at most a few hundred or about 256 KiB. */
  scan(range: DiskRange): AsyncIterable<readonly (readonly [Uint8Array, Uint8Array])[]>
  close(): Promise<void>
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
export interface DiskStore {
  batch(writes: readonly DiskWrite[], options: BatchOptions): Promise<void>
  get(key: Uint8Array): Uint8Array | undefined
  scan(range: DiskRange): AsyncIterable<readonly (readonly [Uint8Array, Uint8Array])[]>
  snapshot(): DiskSnapshot
  /** Bytes the store takes on the disk, about. */
  size(): Promise<number>
  /** Gives back what was overwritten and deleted in `range`, while reads and writes go on. */
  compact(range?: DiskSpan): Promise<void>
  /** Gives back the memory that long reads have taken; until then nothing else is asked of it. */
  releaseMemory(): Promise<void>
  /**
   * Checks the files beneath the records, one a step: reads are served from memory or pass over
   * much that the next `open` would refuse. Throws `damaged` for what the store cannot mend.
   */
  scrubFiles(): AsyncIterable<ScrubbedFile>
  close(): Promise<void>
}

/** A file of a store that was checked. */
export interface ScrubbedFile {
  readonly file: string
  readonly bytes: number
  /** It was damaged, and what it held is written anew. */
  readonly isMended: boolean
}

/** Called for a record of a store; what it wants to keep of the bytes, it copies. */
export type VisitRecord = (key: Uint8Array, value: Uint8Array) => void

/**
 * The directories of one member. A path is relative, with `/` between its parts: `log`, `state/3`.
 */
export interface Disk {
  /**
   * Opens the store at `path`, making it if there is none. A store is opened once at a time.
   * `visit` is shown all of its records on the way, in the order of their keys; what it throws,
   * this does.
   */
  open(path: string, visit?: VisitRecord): Promise<DiskStore>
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
  /** Bytes that can still be written, about. */
  freeBytes(): Promise<number>
}

/**
 * - `io`: the device failed; the process must stop. - `noSpace`: the device is full.
 * - `damaged`: what was read is not what was written; the message names the file and what to do.
 * - `locked`: another process has the directory.
 */
export type DiskErrorCode = 'io' | 'noSpace' | 'damaged' | 'locked'

/** Any failure of a disk. */
export class DiskError extends KeelsonError<DiskErrorCode> {}

/** `store` with some of its operations replaced. */
export function aroundStore(store: DiskStore, replaced: Partial<DiskStore>): DiskStore {
  return {
    batch: (writes, options) => store.batch(writes, options),
    get: (key) => store.get(key),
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
 * Shows `visit` all records of a store that was just opened, for a disk that has no shorter way;
 * answers the store, or closes it where that fails.
 */
export async function showRecords(store: DiskStore, visit?: VisitRecord): Promise<DiskStore> {
  if (visit === undefined) return store
  try {
    for await (const slice of store.scan({})) for (const [key, value] of slice) visit(key, value)
    return store
  } catch (error) {
    await store.close()
    throw error
  }
}
