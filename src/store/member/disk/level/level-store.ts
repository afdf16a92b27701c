import { Level } from 'level'
import { assert, storedValue } from '../../../../base/index.ts'
import type {
  DiskError,
  DiskScanOptions,
  DiskStoreReadView,
  DiskKeyRange,
  OrderedKeyValueDb,
  DiskWrite,
  ScrubbedFile,
} from '../../../../base/index.ts'
import { compactParts, type CompactableLevelDb } from './compaction.ts'
import { asDiskError, levelError } from './errors.ts'
import { namesIn, walFiles } from './files.ts'
import { LevelReadView, plain, scanLevel, type LevelDb, type LevelDbSlice } from './level-scans.ts'
import { syncFile, syncFolder } from '../../../../os/index.ts'
import { scrubLevelFiles } from './scrub.ts'
import { stat } from 'node:fs/promises'
import { join } from 'node:path'

/** A batch is copied in pieces of this size, about a millisecond each. */
const PIECE_BYTES = 512 * 1024
/** A smaller store is not worth reopening to release its memory. */
const RELEASE_BYTES = 16 * 1024 * 1024
/** All keys of a store lie between these two. */
const FIRST_KEY = Uint8Array.of(0)
const LAST_KEY = Uint8Array.of(0xff)

export interface LevelStoreOptions {
  /** Called after the store has closed. */
  readonly onClose: () => void
  /** Ignore `sync` on batches. */
  readonly neverSync: boolean
}

/** Opens LevelDB in `folder`; rejects with a {@link DiskError}. */
export async function openLevelStore(
  folder: string,
  storeOptions: LevelStoreOptions,
): Promise<OrderedKeyValueDb> {
  // Compression is off as in etcd: it cost a seventh of all CPU of a put.
  const options = { keyEncoding: 'view', valueEncoding: 'view', compression: false } as const
  const db: LevelDb = new Level(folder, options)
  await asDiskError(folder, () => db.open())
  return new LevelStore(db, folder, storeOptions)
}

/**
 * Uses a chained batch, which costs a quarter of an array batch. LevelDB copies the data on this
 * thread, so a large batch yields to the event loop between pieces.
 */
async function writeBatch(db: LevelDb, writes: readonly DiskWrite[], sync: boolean): Promise<void> {
  const batch = db.batch()
  let bytes = 0
  for (const write of writes) {
    if (bytes >= PIECE_BYTES) {
      await new Promise(setImmediate)
      bytes = 0
    }
    if (write.type === 'put') {
      batch.put(write.key, storedValue(write))
      bytes += write.value.length
    } else batch.del(write.key)
  }
  await batch.write({ sync })
}

/** One LevelDB directory as a {@link OrderedKeyValueDb}. */
class LevelStore implements OrderedKeyValueDb {
  readonly #db: LevelDb
  readonly #folder: string
  readonly #options: LevelStoreOptions
  /**
   * Settles with the newest batch: batches run in their order, which LevelDB's threads do not keep.
   */
  #last: Promise<void> = Promise.resolve()
  /** Settles with the newest compaction. */
  #compacted: Promise<void> = Promise.resolve()
  #failure: DiskError | undefined
  /** Whether batches were written that no sync has covered. */
  #unsynced = false
  #closing: Promise<void> | undefined

  constructor(db: LevelDb, folder: string, options: LevelStoreOptions) {
    this.#db = db
    this.#folder = folder
    this.#options = options
  }

  batch(writes: readonly DiskWrite[], { sync }: { readonly sync: boolean }): Promise<void> {
    this.#assertOpen()
    const turn = this.#last.then(() => this.#write(writes, sync && !this.#options.neverSync))
    this.#last = turn.catch(() => {
      // The writer gets this error, and so does every later write.
    })
    return turn
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen()
    try {
      const value = this.#db.getSync(key)
      return value && plain(value)
    } catch (error) {
      throw levelError(error, this.#folder)
    }
  }

  scan(range: DiskScanOptions): AsyncIterable<LevelDbSlice> {
    this.#assertOpen()
    return scanLevel(this.#db, this.#folder, range)
  }

  snapshot(): DiskStoreReadView {
    this.#assertOpen()
    return new LevelReadView(this.#db, this.#folder)
  }

  async size(): Promise<number> {
    this.#assertOpen()
    return asDiskError(this.#folder, async () => {
      let bytes = 0
      for (const name of await namesIn(this.#folder))
        bytes += await sizeOf(join(this.#folder, name))
      return bytes
    })
  }

  compact({ gte = FIRST_KEY, lt = LAST_KEY }: DiskKeyRange = {}): Promise<void> {
    this.#assertOpen()
    const db = this.#db as unknown as CompactableLevelDb
    const isWanted = () => this.#closing === undefined
    const work = () => asDiskError(this.#folder, () => compactParts(db, gte, lt, isWanted))
    const turn = this.#compacted.then(work)
    this.#compacted = turn.catch(() => {
      // The caller gets this error.
    })
    return turn
  }

  /** LevelDB maps each table that is read into memory, and keeps it so until it is closed. */
  async releaseMemory(): Promise<void> {
    if ((await this.size()) < RELEASE_BYTES) return
    await this.#last
    await asDiskError(this.#folder, async () => {
      await this.#db.close()
      await this.#db.open()
      await syncFolder(this.#folder)
    })
  }

  async *scrubFiles(): AsyncGenerator<ScrubbedFile> {
    // LevelDB flushes its memtable before any compaction, even of an empty range.
    const flush = () => this.compact({ lt: FIRST_KEY })
    try {
      yield* scrubLevelFiles(this.#folder, flush)
    } catch (error) {
      throw levelError(error, this.#folder)
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    await this.#last
    await this.#compacted
    await asDiskError(this.#folder, () => this.#db.close())
    this.#options.onClose()
  }

  async #write(writes: readonly DiskWrite[], sync: boolean): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    try {
      // A synced batch syncs its own file only, and LevelDB may have gone on to a new one since.
      if (sync && this.#unsynced)
        for (const file of await walFiles(this.#folder)) await syncFile(file)
      if (writes.length > 0) await writeBatch(this.#db, writes, sync)
      this.#unsynced = !sync && (this.#unsynced || writes.length > 0)
    } catch (error) {
      this.#failure = levelError(error, this.#folder)
      throw this.#failure
    }
  }

  #assertOpen(): void {
    assert(this.#closing === undefined, 'a closed store is not used')
  }
}

/** Bytes of a file; none when LevelDB has just deleted it. */
async function sizeOf(file: string): Promise<number> {
  return (await stat(file).catch(() => undefined))?.size ?? 0
}
