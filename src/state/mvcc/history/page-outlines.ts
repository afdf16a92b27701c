import { Arena, crc32c } from '../../../base/index.ts'
import type { HistoryPage } from './page.ts'
import type { HistoryPageSummary } from './slot.ts'

/** An entry has four words: main (relative to the page), sub, the record's end, and its sum. */
const ENTRY_WORDS = 4
const SUB = 1
const END = 2
const SUM = 3
/** Records share buffers of this size, because an allocation costs more than their read. */
const BUFFER_BYTES = 64 * 1024

/**
 * Reads single records from the disk without the rest of their pages. Keys are seldom written in
 * their order, so a range would otherwise read a page for each key. An _outline_ says where the
 * records of a page lie.
 *
 * The disk has a checksum only for a whole page. An outline therefore holds one for each record,
 * taken from a page that was checked or was never on the disk.
 */
export class PageOutlines {
  readonly #arena = new Arena(4 * ENTRY_WORDS)
  #buffer = new Uint8Array(0)

  /** Outlines the closed page of a slot, unless that was done or would save nothing. */
  add(slot: HistoryPageSummary, page: HistoryPage): void {
    if (slot.outline !== undefined || page.count === 1) return
    const { bytes, count, main } = page
    const block = this.#arena.take(count)
    const { words } = this.#arena.pieceOf(block)
    let entry = this.#arena.startOf(block) / 4
    for (let at = 0; at < count; at++, entry += ENTRY_WORDS) {
      words[entry] = page.mainAt(at) - main
      words[entry + SUB] = page.subAt(at)
      words[entry + END] = page.endAt(at)
      words[entry + SUM] = crc32c(bytes.subarray(page.startAt(at), page.endAt(at)))
    }
    slot.outline = block
  }

  /** Call it before the slot's `count` changes. */
  release(slot: HistoryPageSummary): void {
    if (slot.outline !== undefined) this.#arena.give(slot.outline, slot.count)
    slot.outline = undefined
    slot.readPart = undefined
  }

  /** Undefined if the disk has other bytes there, because the page has moved or is damaged. */
  record(slot: HistoryPageSummary, main: number, sub: number): Uint8Array | undefined {
    const { count, outline, readPart } = slot
    if (outline === undefined || readPart === undefined) return undefined
    const { words } = this.#arena.pieceOf(outline)
    const first = this.#arena.startOf(outline) / 4
    const at = findEntry(words, first, count, main - slot.main, sub)
    if (at < 0) return undefined
    const entry = first + at * ENTRY_WORDS
    const start = at === 0 ? 0 : (words[entry - ENTRY_WORDS + END] as number)
    const length = (words[entry + END] as number) - start
    if (this.#buffer.length < length) this.#buffer = new Uint8Array(Math.max(length, BUFFER_BYTES))
    const record = readPart(start, length, this.#buffer)
    this.#buffer = this.#buffer.subarray(length)
    return record.length === length && crc32c(record) === words[entry + SUM] ? record : undefined
  }
}

/** The number of the entry with this position; -1 if there is none. */
function findEntry(
  words: Uint32Array,
  first: number,
  count: number,
  mainLess: number,
  sub: number,
): number {
  let low = 0
  let high = count
  while (low < high) {
    const middle = (low + high) >>> 1
    const entry = first + middle * ENTRY_WORDS
    const difference = (words[entry] as number) - mainLess || (words[entry + SUB] as number) - sub
    if (difference === 0) return middle
    if (difference < 0) low = middle + 1
    else high = middle
  }
  return -1
}
