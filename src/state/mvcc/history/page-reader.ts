import { assert, EMPTY_BYTES, unzeroedBytes } from '../../../base/index.ts'
import { EncodedMessage, type KeyValue } from '../../../proto/generated/messages.ts'
import type { HistoryPage } from './page.ts'
import type { HistoryPages } from './pages.ts'
import { putIn, type HistoryPutReader } from './put-reader.ts'

/** Single records share buffers of this size, because an allocation costs more than their read. */
const BUFFER_BYTES = 64 * 1024

/**
 * Reads the puts of one range. It keeps its last page, because neighbouring keys may have been
 * written together. That page stays valid after a rewrite: pages are immutable, and the caller has
 * pinned its revision. A page that served only one key gets an outline, by which this and later
 * ranges read its other records singly.
 */
export class RangePutReader implements HistoryPutReader {
  /** The puts that were neither in the cache, nor in the page of the put before. */
  diskReads = 0
  readonly #pages: HistoryPages
  readonly #isCaching: boolean
  #last: HistoryPage | undefined
  #lastServed = 0
  /** The history's `rewrites` when the last page was read. */
  #lastRewrites = 0
  /** The revision of the last put, if that was read singly. */
  #singleMain = -Infinity
  /** The unused end of the buffer for single records, and a view of all of it. */
  #room: Uint8Array = EMPTY_BYTES
  #words: DataView | undefined

  /** A long range must not be caching, because it would evict all other pages. */
  constructor(pages: HistoryPages, kind: 'caching' | 'passing') {
    this.#pages = pages
    this.#isCaching = kind === 'caching'
  }

  putAt(main: number, sub: number): EncodedMessage<KeyValue> {
    const last = this.#last
    if (last?.has(last.find(main, sub), main, sub) === true) {
      this.#lastServed += 1
      return putIn(last, main, sub)
    }
    if (!this.#pages.isCachedAt(main, sub)) this.diskReads += 1
    // Keys that were written one after another are read faster by the page.
    const isAdjacent = Math.abs(main - this.#singleMain) <= 1
    const single = isAdjacent || this.#staysCached ? undefined : this.#readSingle(main, sub)
    this.#singleMain = single === undefined ? -Infinity : main
    return single ?? putIn(this.#turnTo(main, sub), main, sub)
  }

  /** Undefined without a valid outline. The page is then read, which reports any damage. */
  #readSingle(main: number, sub: number): EncodedMessage<KeyValue> | undefined {
    const outline = this.#pages.outlineAt(main, sub)
    const at = outline?.find(main, sub) ?? -1
    if (outline === undefined || at < 0) return undefined
    const length = outline.endAt(at) - outline.startAt(at)
    if (this.#words === undefined || this.#room.length < length) {
      this.#room = unzeroedBytes(Math.max(length, BUFFER_BYTES))
      this.#words = new DataView(this.#room.buffer)
    }
    const room = this.#room
    const isWhole = outline.read(outline.startAt(at), outline.endAt(at), room)
    if (!isWhole || !outline.isIntact(at, this.#words, room.byteOffset)) return undefined
    this.#room = room.subarray(length)
    return new EncodedMessage(room, 0, length)
  }

  get #staysCached(): boolean {
    return this.#isCaching && this.#pages.fitsCache
  }

  #turnTo(main: number, sub: number): HistoryPage {
    const pages = this.#pages
    const isWorthOutline = this.#lastServed === 1 && !this.#staysCached
    const isCurrent = this.#lastRewrites === pages.rewrites
    if (this.#last !== undefined && isWorthOutline && isCurrent) pages.outline(this.#last)
    const page = this.#isCaching ? pages.pageOf(main, sub) : pages.passedPage({ main, sub })
    assert(page !== undefined, 'history that is read has a page')
    this.#last = page
    this.#lastServed = 1
    this.#lastRewrites = pages.rewrites
    return page
  }
}
