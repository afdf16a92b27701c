import { assert, bytesToLatin1, DiskError, EMPTY_BYTES } from '../../../../base/index.ts'
import type {
  DiskBatchOptions,
  DiskScanOptions,
  DiskStoreReadView,
  DiskKeyRange,
  OrderedKeyValueDb,
  DiskWrite,
  ScrubbedFile,
  ValuePartReader,
} from '../../../../base/index.ts'
import { DAMAGE_ADVICE } from '../../../raft/log/index.ts'
import { Reclaimer } from './reclaimer.ts'
import { getValue, scanValues, type ValueFileReadView } from './value-reads.ts'
import { ValueWriter, type ValueFileStoreParts } from './value-writer.ts'

type ValueFileScan = ReturnType<OrderedKeyValueDb['scan']>

/**
 * A store whose large values lie in append-only files, so that each is written once. Like LevelDB,
 * it returns what the disk holds: every value carries its owner's checksum.
 */
export class ValueFileStore implements OrderedKeyValueDb {
  readonly #parts: ValueFileStoreParts
  readonly #writer: ValueWriter
  readonly #view: ValueFileReadView<OrderedKeyValueDb>
  readonly #reclaimer: Reclaimer
  /** Settles with the newest turn of the writer. */
  #last: Promise<void> = Promise.resolve()
  #turns = 0
  #failure: { readonly error: unknown } | undefined
  #closing: Promise<void> | undefined
  /** Space is reclaimed only after a batch, so that opening a damaged store removes nothing. */
  #hasWritten = false

  constructor(parts: ValueFileStoreParts) {
    this.#parts = parts
    this.#writer = new ValueWriter(parts)
    this.#view = { inner: parts.inner, folder: parts.folder, pending: this.#writer.pending }
    this.#reclaimer = new Reclaimer(parts, {
      inTurn: (work) => this.#inTurn(work),
      isClosing: () => this.#closing !== undefined,
    })
  }

  batch(writes: readonly DiskWrite[], options: DiskBatchOptions): Promise<void> {
    this.#assertOpen()
    return this.#inTurn(async (writer) => {
      const hasFreed = await writer.write(writes, options)
      if (hasFreed || !this.#hasWritten) this.#reclaimer.wake()
      this.#hasWritten = true
    })
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen()
    return getValue(this.#view, key)
  }

  partsOf(key: Uint8Array): ValuePartReader | undefined {
    const { folder, usage } = this.#parts
    const extent = usage.extentOf(bytesToLatin1(key))
    if (extent === undefined) return undefined
    const { file, offset } = extent
    const use = usage.of(file)
    // A read would open a file again that is being removed, and so keep its space in use.
    return (start, length, into) =>
      use.liveBytes === 0
        ? EMPTY_BYTES
        : folder.readNow({ file, offset: offset + start, length }, into)
  }

  scan(range: DiskScanOptions): ValueFileScan {
    this.#assertOpen()
    return this.#scanPinned(this.#view, range)
  }

  snapshot(): DiskStoreReadView {
    this.#assertOpen()
    const inner = this.#parts.inner.snapshot()
    const view = { inner, folder: this.#parts.folder, pending: new Map(this.#writer.pending) }
    const unpin = this.#reclaimer.pin('long')
    return {
      scan: (range) => scanValues(view, range),
      close: () => {
        unpin()
        return inner.close()
      },
    }
  }

  /** The key-value store measures its whole directory, which includes the files. */
  size(): Promise<number> {
    this.#assertOpen()
    return this.#parts.inner.size()
  }

  /** Files are rewritten only without a range, because they are not ordered by key. */
  async compact(range?: DiskKeyRange): Promise<void> {
    this.#assertOpen()
    if (range === undefined) await this.#reclaimer.defragment()
    if (this.#closing === undefined) await this.#parts.inner.compact(range)
  }

  async releaseMemory(): Promise<void> {
    this.#assertOpen()
    await this.#reclaimer.idle()
    await this.#parts.inner.releaseMemory()
  }

  /** The scrubber reads the values as records. This covers what such reads would not notice. */
  async *scrubFiles(): AsyncGenerator<ScrubbedFile> {
    const { folder, inner, usage } = this.#parts
    // After a checkpoint no start needs the journal's frames, but only the values in them.
    if (this.#writer.pending.size > 0) await this.#inTurn((writer) => writer.checkpoint())
    const known = usage.newest === 0 ? [] : [...usage.sealed, usage.of(usage.newest)]
    const found = known.length === 0 ? undefined : await folder.list()
    // An open descriptor still reads a file that was deleted.
    const lost = known.find(({ file, liveBytes }) => liveBytes > 0 && !found?.has(file))
    if (lost !== undefined) {
      throw new DiskError('damaged', `${folder.nameOf(lost.file)}: it is gone; ${DAMAGE_ADVICE}`)
    }
    const newest = known.at(-1)?.file
    if (newest !== undefined && !found?.has(newest)) {
      // Later frames would go to a file that no start can find.
      await this.#inTurn((writer) => writer.rotate())
      yield { file: folder.nameOf(newest), bytes: 0, isMended: true }
    }
    yield* inner.scrubFiles()
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    const { folder, inner } = this.#parts
    await this.#reclaimer.idle()
    await this.#last
    try {
      if (this.#failure === undefined) await this.#writer.finish()
    } finally {
      await Promise.all([inner.close(), folder.close()])
    }
  }

  async *#scanPinned(view: ValueFileReadView, range: DiskScanOptions): ValueFileScan {
    const unpin = this.#reclaimer.pin(range.limit === undefined ? 'long' : 'brief')
    try {
      yield* scanValues(view, range)
    } finally {
      unpin()
    }
  }

  /** After one failure every later turn fails, because the files' content is unknown. */
  #inTurn(work: (writer: ValueWriter) => Promise<unknown>): Promise<void> {
    const turn = this.#take(this.#turns > 0 ? this.#last : undefined, work)
    this.#last = turn.catch(() => {
      // The caller gets this error, and so does every later one.
    })
    return turn
  }

  async #take(
    before: Promise<void> | undefined,
    work: (writer: ValueWriter) => Promise<unknown>,
  ): Promise<void> {
    this.#turns += 1
    try {
      if (before !== undefined) await before
      if (this.#failure !== undefined) throw this.#failure.error
      await work(this.#writer)
    } catch (error) {
      this.#failure ??= { error }
      throw error
    } finally {
      this.#turns -= 1
    }
  }

  #assertOpen(): void {
    assert(this.#closing === undefined, 'a closed store is not used')
  }
}
