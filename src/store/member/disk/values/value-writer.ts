import { bytesToLatin1 } from '../../../../base/index.ts'
import type { DiskBatchOptions, OrderedKeyValueDb, DiskWrite } from '../../../../base/index.ts'
import type { FileUsage } from './file-usage.ts'
import { cursorWrite, encodeFrameHead, frameHeadBytes, NO_FRAMES } from './journal.ts'
import { detached, isAmbiguous, withPointers } from './pointer.ts'
import type { ValueFolder, ValueLimits } from './value-folder.ts'

const SYNCED: DiskBatchOptions = { sync: true }

/** The parts of a store whose large values lie in files. */
export interface ValueFileStoreParts {
  /** The key-value store, which holds small values and pointers. */
  readonly inner: OrderedKeyValueDb
  readonly folder: ValueFolder
  readonly usage: FileUsage
  readonly limits: ValueLimits
  /** Whether the files are a journal. */
  readonly isJournal: boolean
}

/**
 * Writes batches, one call at a time. The key-value store gets a pointer only after its value is
 * durable, so no crash leaves a pointer to missing bytes.
 *
 * That order would cost a synced batch two syncs. So in a _journal_ the append holds the whole
 * batch and completes it. Its writes stay pending until a later batch goes to the key-value store,
 * and a start replays them from the file. Batches of small values take this way too, because an
 * append costs less than a synced batch of the key-value store.
 */
export class ValueWriter {
  /** Writes that are only in the journal so far, by latin1 key. */
  readonly pending = new Map<string, DiskWrite>()
  readonly #parts: ValueFileStoreParts
  /** The end of the file that takes appends. Each start begins a new file, when it needs one. */
  #tail: { readonly file: number; offset: number; batches: number } | undefined
  #isSynced = true

  constructor(parts: ValueFileStoreParts) {
    this.#parts = parts
  }

  /** Returns whether the batch has freed bytes in a file. */
  async write(writes: readonly DiskWrite[], options: DiskBatchOptions): Promise<boolean> {
    const { isJournal, usage } = this.#parts
    const fileBefore = this.#tail?.file
    const isAppended = this.#isWorthAppend(writes) || writes.some(isAmbiguous)
    const stored = isAppended ? await this.#append(writes) : writes
    if (isAppended && isJournal) this.#hold(stored)
    else await this.#commit(stored, options)
    // A journal's file may hold no value at all, and is then dead as soon as the next one begins.
    return usage.note(stored) || (isJournal && this.#tail?.file !== fileBefore)
  }

  /** Makes all batches so far durable in the key-value store. */
  async checkpoint(): Promise<void> {
    if (this.pending.size > 0 || !this.#isSynced) await this.#commit([], SYNCED)
  }

  /** Begins a new file. A start replays only the file that the cursor names. */
  async rotate(): Promise<void> {
    const { folder, isJournal, usage } = this.#parts
    const file = usage.newest + 1
    await folder.create(file)
    usage.of(file)
    this.#tail = { file, offset: 0, batches: 0 }
    if (isJournal) await this.#commit([], SYNCED)
  }

  /** Leaves nothing for the next start to replay. */
  async finish(): Promise<void> {
    const { inner, isJournal } = this.#parts
    if (!isJournal || this.#tail === undefined) return
    await inner.batch([...this.pending.values(), cursorWrite(NO_FRAMES)], SYNCED)
  }

  readonly #isLarge = (write: DiskWrite): boolean =>
    write.type === 'put' &&
    (write.value.length >= this.#parts.limits.valueBytes || isAmbiguous(write))

  #isWorthAppend(writes: readonly DiskWrite[]): boolean {
    const { isJournal, limits } = this.#parts
    if (isJournal) return this.pending.size < limits.pendingWrites
    let bytes = 0
    for (const write of writes) {
      if (write.type === 'put' && this.#isLarge(write)) bytes += write.value.length
    }
    return bytes >= limits.appendBytes
  }

  /** Returns the writes with pointers in place of the appended values. */
  async #append(writes: readonly DiskWrite[]): Promise<readonly DiskWrite[]> {
    const { folder, isJournal, limits, usage } = this.#parts
    while (this.#tail === undefined || this.#tail.offset >= limits.fileBytes) await this.rotate()
    // A frame must not survive a crash that an earlier batch does not.
    if (isJournal && !this.#isSynced) await this.checkpoint()
    const tail = this.#tail
    const parts: Uint8Array[] = []
    for (const write of writes) {
      if (write.type === 'del' || !this.#isLarge(write)) continue
      parts.push(write.value)
      if (write.trailer !== undefined) parts.push(write.trailer)
    }
    const offset = tail.offset + (isJournal ? frameHeadBytes(writes, this.#isLarge) : 0)
    const stored = withPointers(writes, this.#isLarge, { file: tail.file, offset })
    if (isJournal) parts.unshift(encodeFrameHead((tail.batches += 1), stored, parts))
    await folder.append(parts)
    for (const { length } of parts) tail.offset += length
    usage.of(tail.file).bytes = tail.offset
    return stored
  }

  async #commit(stored: readonly DiskWrite[], options: DiskBatchOptions): Promise<void> {
    const { inner, isJournal } = this.#parts
    const tail = isJournal ? this.#tail : undefined
    this.#isSynced = false
    if (tail === undefined) await inner.batch(stored, options)
    else {
      tail.batches += 1
      if (this.pending.size > 0) await this.#commitPending([...stored, cursorWrite(tail)], options)
      else await inner.batch([...stored, cursorWrite(tail)], options)
    }
    this.#isSynced = options.sync
  }

  /** Reads look at pending writes first, so `stored` joins them: no read sees half of it. */
  async #commitPending(stored: readonly DiskWrite[], options: DiskBatchOptions): Promise<void> {
    let left = [...this.pending.values()]
    this.#hold(stored.map(detached))
    try {
      await this.#parts.inner.batch([...this.pending.values()], options)
      left = []
    } finally {
      // A member whose disk is full still reads what was durable before.
      this.pending.clear()
      this.#hold(left)
    }
  }

  #hold(stored: readonly DiskWrite[]): void {
    for (const write of stored) this.pending.set(bytesToLatin1(write.key), write)
  }
}
