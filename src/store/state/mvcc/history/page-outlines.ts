import {
  Arena,
  crc32cIn,
  EMPTY_BYTES,
  unzeroedBytes,
  type ValuePartReader,
} from '../../../../base/index.ts'
import { EncodedMessage, type KeyValue } from '../../../../proto/generated/messages.ts'
import type { HistoryPage } from './history-page.ts'
import type { PageSummary } from './page-summary.ts'

/** An entry has four words: main (relative to the page), sub, the record's end, and its sum. */
const ENTRY_WORDS = 4
const SUB = 1
const END = 2
const SUM = 3
/** Single records share buffers of this size, because an allocation costs more than their read. */
const BUFFER_BYTES = 64 * 1024

/**
 * Keys are seldom written in their order, so a range would read a page for each key. An _outline_
 * says where the records of a page lie, so that they can be read without the rest of it.
 *
 * The disk has a checksum only for a whole page. An outline therefore holds one for each record,
 * taken from a page that was checked or was never on the disk.
 */
export class PageOutlines {
  readonly #arena = new Arena(4 * ENTRY_WORDS)
  /** The unused end of the buffer for single records, and a view of all of that buffer. */
  #room: Uint8Array = EMPTY_BYTES
  #words: DataView = new DataView(new ArrayBuffer(0))

  /** Outlines the closed page of a slot, unless that was done or would save nothing. */
  add(slot: PageSummary, page: HistoryPage): void {
    if (slot.outline !== undefined || page.count === 1) return
    const { bytes, count, main } = page
    const records = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    const block = this.#arena.take(count)
    const { words } = this.#arena.pieceOf(block)
    let entry = this.#arena.startOf(block) / 4
    for (let at = 0; at < count; at++, entry += ENTRY_WORDS) {
      words[entry] = page.mainAt(at) - main
      words[entry + SUB] = page.subAt(at)
      words[entry + END] = page.endAt(at)
      words[entry + SUM] = crc32cIn(records, page.startAt(at), page.endAt(at))
    }
    slot.outline = block
  }

  /** Call it before the slot's `count` changes. */
  release(slot: PageSummary): void {
    if (slot.outline !== undefined) this.#arena.give(slot.outline, slot.count)
    slot.outline = undefined
    slot.readPart = undefined
  }

  /** Undefined unless the slot has an outline, and a way to read parts. */
  of(slot: PageSummary): PageOutline | undefined {
    const { outline, readPart } = slot
    if (outline === undefined || readPart === undefined) return undefined
    const { words } = this.#arena.pieceOf(outline)
    return new PageOutline(slot, readPart, words, this.#arena.startOf(outline) / 4)
  }

  /** Undefined if the disk has other bytes there, because the page has moved or is damaged. */
  record(outline: PageOutline, main: number, sub: number): EncodedMessage<KeyValue> | undefined {
    const at = outline.find(main, sub)
    if (at < 0) return undefined
    const length = outline.endAt(at) - outline.startAt(at)
    if (this.#room.length < length) {
      this.#room = unzeroedBytes(Math.max(length, BUFFER_BYTES))
      this.#words = new DataView(this.#room.buffer)
    }
    const room = this.#room
    const isWhole = outline.read(outline.startAt(at), outline.endAt(at), room)
    if (!isWhole || !outline.isIntact(at, this.#words, room.byteOffset)) return undefined
    this.#room = room.subarray(length)
    return new EncodedMessage(room, 0, length)
  }
}

/** A view of one page's outline. It is valid until the history changes. */
export class PageOutline {
  readonly #slot: PageSummary
  readonly #readPart: ValuePartReader
  readonly #words: Uint32Array
  readonly #first: number

  constructor(slot: PageSummary, readPart: ValuePartReader, words: Uint32Array, first: number) {
    this.#slot = slot
    this.#readPart = readPart
    this.#words = words
    this.#first = first
  }

  /** The number of the record at this position; -1 if the page has none. */
  find(main: number, sub: number): number {
    const mainLess = main - this.#slot.main
    let low = 0
    let high = this.#slot.count
    // Most revisions are one write, so the first guess is mostly right.
    let at = mainLess >= 0 && mainLess < high ? mainLess : high >>> 1
    for (; low < high; at = (low + high) >>> 1) {
      const difference = this.#word(at, 0) - mainLess || this.#word(at, SUB) - sub
      if (difference === 0) return at
      if (difference < 0) low = at + 1
      else high = at
    }
    return -1
  }

  startAt(at: number): number {
    return at === 0 ? 0 : this.endAt(at - 1)
  }

  endAt(at: number): number {
    return this.#word(at, END)
  }

  /**
   * Reads a part of the page into the start of `into`, and returns whether it was all there. Each
   * record in it still needs {@link isIntact}.
   */
  read(start: number, end: number, into: Uint8Array): boolean {
    return this.#expect(this.#readPart(start, end - start, into).length === end - start)
  }

  /** Whether `words` holds record `at` from `start` on. */
  isIntact(at: number, words: DataView, start: number): boolean {
    const end = start + this.endAt(at) - this.startAt(at)
    return this.#expect(crc32cIn(words, start, end) === this.#word(at, SUM))
  }

  /** After a wrong read, the page has moved or is damaged, so its place is looked up again. */
  #expect(isRight: boolean): boolean {
    if (!isRight) this.#slot.readPart = undefined
    return isRight
  }

  #word(at: number, field: number): number {
    return this.#words[this.#first + at * ENTRY_WORDS + field] as number
  }
}
