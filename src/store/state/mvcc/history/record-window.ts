import { unzeroedBytes } from '../../../../base/index.ts'
import { EncodedMessage, type KeyValue } from '../../../../proto/generated/messages.ts'
import { workOfPage } from './history-page.ts'
import type { PageOutline } from './page-outlines.ts'
import type { HistoryPages } from './history-pages.ts'

/** A part of a page is read into this room behind the records. No outlined page is larger. */
const PART_BYTES = 128 * 1024
/** The fixed work of a read, in the unit of {@link workOfPage}. */
const PART_WORK = 4
const PAGE_WORK = 60
/** Ends a list of records. */
const NONE = -1

/**
 * The records of many consecutive keys, which are read page by page and then taken in key order.
 * One read of the disk thus serves all of them that share a page.
 *
 * A record stays unread if it does not fit, if its page was rewritten meanwhile, or if its checksum
 * differs. The caller reads that one by itself, which reports any damage.
 */
export class RecordWindow {
  /** The records that were added, which are numbered from 0. */
  count = 0
  readonly #pages: HistoryPages
  readonly #mains: Float64Array
  readonly #subs: Uint32Array
  /** Where each record lies in `#bytes`. Its length is 0 while it is unread. */
  readonly #starts: Uint32Array
  readonly #lengths: Uint32Array
  /** The records of each page form a list: its first, and for each record the next. */
  readonly #firsts: Int32Array
  readonly #nexts: Int32Array
  readonly #bytes: Uint8Array
  readonly #part: Uint8Array
  readonly #partWords: DataView
  #expectedBytes = 0
  #usedBytes = 0
  #listsRead = 0

  constructor(pages: HistoryPages, recordsMax: number, bytesMax: number) {
    this.#pages = pages
    this.#mains = new Float64Array(recordsMax)
    this.#subs = new Uint32Array(recordsMax)
    this.#starts = new Uint32Array(recordsMax)
    this.#lengths = new Uint32Array(recordsMax)
    this.#firsts = new Int32Array(pages.count).fill(NONE)
    this.#nexts = new Int32Array(recordsMax)
    this.#bytes = unzeroedBytes(bytesMax + PART_BYTES)
    this.#part = this.#bytes.subarray(bytesMax)
    this.#partWords = new DataView(this.#bytes.buffer, bytesMax)
  }

  get isFull(): boolean {
    return this.count === this.#mains.length || this.#expectedBytes >= this.#part.byteOffset
  }

  /** Adds a record that is older than the window. Call it only before {@link read}. */
  add(main: number, sub: number, expectedBytes: number): void {
    const record = this.count++
    const list = this.#pages.numberOf(main, sub)
    this.#mains[record] = main
    this.#subs[record] = sub
    this.#lengths[record] = 0
    this.#nexts[record] = this.#firsts[list] as number
    this.#firsts[list] = record
    this.#expectedBytes += expectedBytes
  }

  /** Does about as much work as for `workMax` small records. Returns whether all are read. */
  read(workMax: number): boolean {
    const firsts = this.#firsts
    for (let work = 0; work < workMax && this.#listsRead < firsts.length; this.#listsRead++) {
      const first = firsts[this.#listsRead] as number
      if (first === NONE) continue
      firsts[this.#listsRead] = NONE
      const outline = this.#pages.outlineAt(this.mainAt(first), this.subAt(first))
      work += outline === undefined ? this.#readPage(first) : this.#readPart(outline, first)
    }
    return this.#listsRead === firsts.length
  }

  /** Empties a window that is read. */
  clear(): void {
    this.count = 0
    this.#expectedBytes = 0
    this.#usedBytes = 0
    this.#listsRead = 0
  }

  mainAt(record: number): number {
    return this.#mains[record] as number
  }

  subAt(record: number): number {
    return this.#subs[record] as number
  }

  /** Undefined for an unread record. The bytes are valid until {@link clear}. */
  putAt(record: number): EncodedMessage<KeyValue> | undefined {
    const start = this.#starts[record] as number
    const length = this.#lengths[record] as number
    return length === 0 ? undefined : new EncodedMessage(this.#bytes, start, start + length)
  }

  /** Reads a list's records from their whole page, and returns the work. */
  #readPage(first: number): number {
    const page = this.#pages.passedPage({ main: this.mainAt(first), sub: this.subAt(first) })
    if (page === undefined) return 0
    this.#pages.outline(page)
    for (let record = first; record !== NONE; record = this.#nexts[record] as number) {
      const main = this.mainAt(record)
      const sub = this.subAt(record)
      const at = page.find(main, sub)
      if (!page.has(at, main, sub)) continue
      const bytes = page.bytes.subarray(page.startAt(at), page.endAt(at))
      if (this.#reserve(record, bytes.length)) this.#bytes.set(bytes, this.#starts[record])
    }
    return PAGE_WORK + workOfPage(page)
  }

  /** Reads the part of a page from a list's first record to its last, and returns the work. */
  #readPart(outline: PageOutline, first: number): number {
    let from = Infinity
    let to = 0
    for (let record = first; record !== NONE; record = this.#nexts[record] as number) {
      const at = outline.find(this.mainAt(record), this.subAt(record))
      if (at < 0) continue
      from = Math.min(from, outline.startAt(at))
      to = Math.max(to, outline.endAt(at))
    }
    if (to === 0 || to - from > PART_BYTES) return PART_WORK
    const isWhole = outline.read(from, to, this.#part)
    if (!isWhole) return PART_WORK
    let count = 0
    for (let record = first; record !== NONE; record = this.#nexts[record] as number) {
      const at = outline.find(this.mainAt(record), this.subAt(record))
      if (at < 0) continue
      count += 1
      const start = outline.startAt(at) - from
      const length = outline.endAt(at) - outline.startAt(at)
      if (!outline.isIntact(at, this.#partWords, start) || !this.#reserve(record, length)) continue
      const source = this.#part.byteOffset + start
      this.#bytes.copyWithin(this.#starts[record] as number, source, source + length)
    }
    return PART_WORK + workOfPage({ count, used: to - from })
  }

  /** Gives a record its place, unless it does not fit. */
  #reserve(record: number, length: number): boolean {
    if (this.#usedBytes + length > this.#part.byteOffset) return false
    this.#starts[record] = this.#usedBytes
    this.#lengths[record] = length
    this.#usedBytes += length
    return true
  }
}
