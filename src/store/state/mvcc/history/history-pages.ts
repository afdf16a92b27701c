import {
  assert,
  type StateMachineBackend,
  type KeyRun,
  type ValuePartReader,
} from '../../../../base/index.ts'
import type { EncodedMessage, KeyValue } from '../../../../proto/generated/messages.ts'
import { all, copyInto, copyRecords } from './copy-records.ts'
import { addMarks, deadKey, placeName, readMarks } from './dead-marks.ts'
import { keyValueBytes, writeKeyValue } from './key-value-bytes.ts'
import { HistoryTrail } from './history-trail.ts'
import {
  HistoryPage,
  pageKey,
  parsePageKey,
  workOfPage,
  type HistoryPosition,
  type HistoryWriteVisitor,
} from './history-page.ts'
import { PageCache } from './page-cache.ts'
import { PageOutlines, type PageOutline } from './page-outlines.ts'
import { putIn, type HistoryPutReader } from './put-reader.ts'
import { PageSummary } from './page-summary.ts'
import { SlotTable } from './slot-table.ts'
import { visitLiving } from './stored-page.ts'

/** Sizes of history pages and their cache. */
export interface HistoryPagesOptions {
  /** The capacity of a page of small records. Large records get up to four times as much. */
  readonly pageBytes: number
  /** The size of the cache, which holds new and recently read pages. */
  readonly cacheBytes: number
}

export const PAGES_DEFAULTS: HistoryPagesOptions = {
  pageBytes: 16 * 1024,
  cacheBytes: 32 * 1024 * 1024,
}

/** Statistics of the stored history. */
export interface HistoryPagesStats {
  readonly pages: number
  readonly records: number
  /** Compacted records that are still in their pages. */
  readonly dead: number
  readonly cachedBytes: number
}

/** A page is rewritten once more than this share of its records is dead. */
const DEAD_SHARE = 1 / 4

/** A flush with this many full pages closes the open page too. */
const FULL_PAGES = 2

/** A page has room for this many records like its first, within as many times the usual size. */
const LARGE_RECORDS = 4

/**
 * Pages with records of this average size are outlined as soon as they are loaded or written. For
 * smaller records that would slow a start, and so they are outlined only when a range needs it.
 */
const OUTLINED_RECORD_BYTES = 2048

/** Whether a record is still needed. */
export type IsRecordLive = (page: HistoryPage, at: number) => boolean

/**
 * All records of history, in pages. The last page is open: every flush writes it to the backend
 * until it is closed.
 *
 * A dead record that stays in its page is marked before any later record is removed. Otherwise a
 * restart could load an old put without the delete that followed it, and revive the key.
 */
export class HistoryPages implements HistoryPutReader {
  readonly #backend: StateMachineBackend
  readonly options: HistoryPagesOptions
  /** Whether a range holds windows of records. Only one may, which bounds their memory. */
  isReadAhead = false
  /** Counts the pages that compactions have rewritten or removed. */
  rewrites = 0
  readonly #slots = new SlotTable()
  #open: PageSummary | undefined
  /** How many records of the open page the backend has. */
  #saved = 0
  /** Pages that were closed since the last flush. */
  #full = 0
  readonly #cache: PageCache
  readonly #outlines = new PageOutlines()
  /** The bytes of the records in all closed pages. */
  #closedBytes = 0
  /** The dead marks of pages that are not loaded yet, by page position. */
  readonly #marks = new Map<string, ReadonlySet<string>>()
  /** Records written since this was made, to prove that a refusal wrote none. */
  written = 0
  readonly trail = new HistoryTrail()

  constructor(backend: StateMachineBackend, options: HistoryPagesOptions) {
    this.#backend = backend
    this.options = options
    this.#cache = new PageCache(options.cacheBytes)
    backend.beforeFlush(() => this.#flushed())
  }

  /** The bytes of all records, including dead ones that are not removed yet. */
  get bytes(): number {
    return this.#closedBytes + (this.#open?.used ?? 0)
  }

  stats(): HistoryPagesStats {
    let records = 0
    let dead = 0
    for (const slot of this.#slots.all) {
      records += slot.count
      dead += slot.dead
    }
    return { pages: this.count, records, dead, cachedBytes: this.#cache.bytes }
  }

  /** Loads a page's stored dead marks, before the page itself. Throws `damaged`. */
  restoreMarks(key: Uint8Array, stored: Uint8Array): void {
    const place = parsePageKey(key)
    this.#marks.set(placeName(place.main, place.sub), readMarks(place, stored))
  }

  /**
   * Loads a stored page, in key order, and visits its live records. The page is not cached, which
   * at startup would cause constant garbage collection. Throws `damaged`.
   */
  restore(key: Uint8Array, stored: Uint8Array, visit: HistoryWriteVisitor): void {
    const page = HistoryPage.read(parsePageKey(key), stored)
    const slot = new PageSummary(page)
    this.#slots.push(slot)
    this.#closedBytes += slot.used
    this.#outlineIfLarge(slot, page)
    const name = placeName(page.main, page.sub)
    slot.dead = visitLiving(page, this.#marks.get(name), visit)
    this.#marks.delete(name)
  }

  /** Appends a put. */
  put(place: HistoryPosition, kv: KeyValue): void {
    const bytes = keyValueBytes(kv)
    const page = this.#pageFor(place, bytes)
    const end = writeKeyValue(page.bytes, page.append(place, false, bytes), kv)
    assert(end === page.used, 'a record has the size counted')
    this.#grown(page, place)
  }

  /** Appends deletes for `keys`, starting at sub-revision `first` of `main`. */
  tombstones(main: number, first: number, keys: KeyRun): void {
    let sub = first
    for (const part of keys.parts) {
      for (let at = 0, added = 0; at < part.length; at += added, sub += added) {
        const place = { main, sub }
        const page = this.#pageFor(place, part.bytesAt(at))
        this.#grown(page, place, (added = page.appendDeletes(place, part, at)))
      }
    }
  }

  /** Whether there is no history at all. */
  get empty(): boolean {
    return this.count === 0
  }

  /** The last page that begins at or before a position, or else the first page. */
  pageOf(main: number, sub: number): HistoryPage {
    const slot = this.#slots.all[this.numberOf(main, sub)]
    assert(slot !== undefined, 'history that is read has a page')
    return this.#pageIn(slot)
  }

  putAt(main: number, sub: number): EncodedMessage<KeyValue> {
    return putIn(this.pageOf(main, sub), main, sub)
  }

  /** Whether all history could be in the cache at once. */
  get fitsCache(): boolean {
    return this.bytes <= this.options.cacheBytes
  }

  get count(): number {
    return this.#slots.all.length
  }

  /** The number of the page that holds a position. It changes when a compaction removes pages. */
  numberOf(main: number, sub: number): number {
    return Math.max(this.#slots.numberOf(main, sub), 0)
  }

  isCachedAt(main: number, sub: number): boolean {
    return this.#slots.find(main, sub)?.page !== undefined
  }

  /**
   * Makes {@link outlineAt} work for a page, if the backend can read a part of it. The page must
   * have been read since {@link rewrites} last changed.
   */
  outline(page: HistoryPage): void {
    const slot = this.#slots.find(page.main, page.sub)
    if (slot === undefined || slot === this.#open || slot.outline !== undefined) return
    if (this.#findPartReader(slot) !== undefined) this.#outlines.add(slot, page)
  }

  /** The outline of the page that holds a position. Undefined if it has none, or is cached. */
  outlineAt(main: number, sub: number): PageOutline | undefined {
    const slot = this.#slots.find(main, sub)
    if (slot?.outline === undefined || slot.page !== undefined) return undefined
    this.#findPartReader(slot)
    return this.#outlines.of(slot)
  }

  /**
   * Reads a record without its page. Undefined if the page is cached or has no valid outline. The
   * caller then reads the page, which reports any damage.
   */
  singleRecord(main: number, sub: number): EncodedMessage<KeyValue> | undefined {
    const outline = this.outlineAt(main, sub)
    return outline && this.#outlines.record(outline, main, sub)
  }

  /** The first page that begins after a position. */
  pageAfter({ main, sub }: HistoryPosition): HistoryPage | undefined {
    const slot = this.#slots.all[this.#slots.numberOf(main, sub) + 1]
    return slot === undefined ? undefined : this.#pageIn(slot)
  }

  /**
   * Like {@link pageOf}, but bypasses the cache, for one-time scans. Undefined if there is no
   * history.
   */
  passedPage({ main, sub }: HistoryPosition): HistoryPage | undefined {
    const slot = this.#slots.all[this.numberOf(main, sub)]
    return slot === undefined ? undefined : (slot.page ?? this.#read(slot))
  }

  /** The position at which the next page begins; undefined after the last page. */
  placeAfter(page: HistoryPage): HistoryPosition | undefined {
    const slot = this.#slots.all[this.#slots.numberOf(page.main, page.sub) + 1]
    return slot === undefined ? undefined : { main: slot.main, sub: slot.sub }
  }

  /**
   * Estimates the records after revision `main`, and stops counting above `max`. It counts whole
   * pages, so that none is read.
   */
  recordsAfter(main: number, max: number): number {
    let records = 0
    for (let at = this.count - 1; at >= 0 && records <= max; at--) {
      const slot = this.#slots.all[at] as PageSummary
      records += slot.count
      if (slot.main <= main) break
    }
    return records
  }

  /** The bytes of the pages that begin after revision `main`. */
  bytesAfter(main: number): number {
    return this.#slots.all.reduce((sum, slot) => (slot.main > main ? sum + slot.used : sum), 0)
  }

  /** The revision at which the newest pages begin that have at most `bytes` together, if any do. */
  oldestWithin(bytes: number): number | undefined {
    let left = bytes
    const older = this.#slots.all.findLastIndex((slot) => (left -= slot.used) < 0)
    return this.#slots.all[older + 1]?.main
  }

  /** Counts the record at this position as dead. `tidy` may then remove it. */
  drop(main: number, sub: number): void {
    const slot = this.#slots.find(main, sub)
    assert(slot !== undefined && slot.dead < slot.count, 'only a record that is there is dropped')
    slot.dead += 1
    slot.unmarked.push(main, sub)
  }

  /**
   * Visits the pages from `from` up to revision `until`, within a budget of `workMax` records.
   * Rewrites those with enough dead records, and stores dead marks for the others. Returns the
   * position to continue from, or undefined when done.
   */
  tidy(
    from: HistoryPosition,
    until: number,
    workMax: number,
    lives: IsRecordLive,
  ): HistoryPosition | undefined {
    let work = workMax
    const first = this.numberOf(from.main, from.sub)
    let at = first
    let before: PageSummary | undefined
    for (; at < this.count && work > 0; at++) {
      const slot = this.#slots.all[at]
      if (slot === undefined || slot.main > until) break
      work -= 1
      if (slot.dead > slot.count * DEAD_SHARE && slot !== this.#open) {
        work -= this.#rewrite(slot, before, lives)
      } else if (slot.unmarked.length > 0) {
        work -= slot.unmarked.length / 2
        this.#mark(slot)
      }
      if (slot.count > 0) before = slot
    }
    const next = this.#slots.all[at]
    this.#slots.removeEmpty(first, at)
    return next === undefined || next.main > until ? undefined : { main: next.main, sub: next.sub }
  }

  /**
   * Moves a page's live records into the previous page if they fit, or else into a new page.
   * Returns the work that it has done. Nothing is cached, to spare the garbage collector.
   */
  #rewrite(slot: PageSummary, before: PageSummary | undefined, lives: IsRecordLive): number {
    this.rewrites += 1
    const { count } = slot
    if (slot.dead === count) {
      this.#remove(slot)
      return count
    }
    const page = slot.page ?? this.#read(slot)
    const work = workOfPage(page)
    const kept: number[] = []
    let bytes = 0
    for (let at = 0; at < page.count; at++) {
      if (!lives(page, at)) continue
      kept.push(at)
      bytes += page.endAt(at) - page.startAt(at)
    }
    this.#remove(slot)
    const [first] = kept
    if (first === undefined) return work
    if (before !== undefined && before.used + bytes <= this.options.pageBytes) {
      const joined = before.page ?? this.#read(before)
      const whole = copyRecords(joined, all(joined), joined.used + bytes)
      if (whole.takes(page.mainAt(page.count - 1), bytes)) {
        this.#replace(before, copyInto(whole, page, kept))
        return work + workOfPage(before)
      }
    }
    this.#slots.moveStart(slot, { main: page.mainAt(first), sub: page.subAt(first) })
    this.#replace(slot, copyRecords(page, kept, bytes))
    return work
  }

  #mark(slot: PageSummary): void {
    const key = deadKey(slot)
    const known = slot.marked ? this.#backend.get(key) : undefined
    this.#backend.put(key, addMarks(slot, slot.unmarked, known))
    slot.unmarked = []
  }

  #remove(slot: PageSummary): void {
    this.#backend.del(pageKey(slot))
    if (slot.marked) this.#backend.del(deadKey(slot))
    this.#cache.forget(slot)
    this.#outlines.release(slot)
    this.#closedBytes -= slot.used
    slot.count = 0
    slot.used = 0
    slot.dead = 0
    slot.unmarked = []
  }

  #replace(slot: PageSummary, page: HistoryPage): void {
    this.#cache.forget(slot)
    this.#outlines.release(slot)
    this.#closedBytes += page.used - slot.used
    slot.count = page.count
    slot.used = page.used
    this.#outlineIfLarge(slot, page)
    this.#backend.put(pageKey(slot), page.seal())
  }

  #outlineIfLarge(slot: PageSummary, page: HistoryPage): void {
    if (page.used >= page.count * OUTLINED_RECORD_BYTES) this.#outlines.add(slot, page)
  }

  /** Keeps it in the slot. Undefined if the backend cannot read parts of this page. */
  #findPartReader(slot: PageSummary): ValuePartReader | undefined {
    return (slot.readPart ??= this.#backend.partsOf?.(pageKey(slot)))
  }

  #pageFor(place: HistoryPosition, bytes: number): HistoryPage {
    const open = this.#open?.page
    if (open !== undefined && open.takes(place.main, bytes)) return open
    this.#close()
    const page = HistoryPage.open(place, roomFor(bytes, this.options.pageBytes))
    this.#open = new PageSummary(page)
    this.#open.page = page
    this.#slots.push(this.#open)
    this.#saved = 0
    return page
  }

  #grown(page: HistoryPage, { main }: HistoryPosition, records = 1): void {
    this.written += records
    this.trail.add(main, page.bytes.subarray(page.startAt(page.count - records), page.used))
    const slot = this.#open
    assert(slot?.page === page, 'only the open page grows')
    slot.count = page.count
    slot.used = page.used
  }

  #close(): void {
    const slot = this.#open
    const page = slot?.page
    if (slot === undefined || page === undefined) return
    if (this.#saved < page.count) this.#backend.put(pageKey(page), page.seal())
    this.#full += 1
    this.#open = undefined
    this.#closedBytes += slot.used
    this.#outlineIfLarge(slot, page)
    this.#cache.addWritten(slot)
  }

  /**
   * Under heavy load each flush gets its own pages, so that none is written twice.
   */
  #flushed(): void {
    if (this.#full >= FULL_PAGES) this.#close()
    else this.#save()
    this.#full = 0
  }

  #save(): void {
    const slot = this.#open
    const page = slot?.page
    if (slot === undefined || page === undefined || this.#saved === page.count) return
    this.#saved = page.count
    this.#backend.put(pageKey(page), page.stored())
  }

  #pageIn(slot: PageSummary): HistoryPage {
    slot.touched = true
    if (slot.page !== undefined) return slot.page
    const page = this.#read(slot)
    this.#cache.addRead(slot, page)
    return page
  }

  #read(slot: PageSummary): HistoryPage {
    const stored = this.#backend.get(pageKey(slot))
    assert(stored !== undefined, 'each page that is known is in the backend')
    return HistoryPage.read(slot, stored)
  }
}

/** The capacity of a page whose first record has `bytes`. Its successors may be slightly larger. */
function roomFor(bytes: number, pageBytes: number): number {
  const records = Math.min(Math.floor((LARGE_RECORDS * pageBytes) / bytes), LARGE_RECORDS)
  return Math.max(pageBytes, records > 1 ? records * (bytes + (bytes >> 6)) : bytes)
}
