import { assert } from '../../../../base/index.ts'
import type { EncodedMessage, KeyValue } from '../../../../proto/generated/messages.ts'
import type { HistoryPage } from './history-page.ts'
import type { HistoryPages } from './history-pages.ts'
import { putIn, type HistoryPutReader } from './put-reader.ts'

/**
 * Reads the puts of one range. It keeps its last page, because neighbouring keys may have been
 * written together. That page stays valid after a rewrite: pages are immutable, and the caller has
 * pinned its revision. A page that served only one key gets an outline, by which this and later
 * ranges read its other records singly.
 */
export class RangePutReader implements HistoryPutReader {
  /** A passing reader counts the puts that were neither cached, nor in its last page. */
  diskReads = 0
  readonly #pages: HistoryPages
  readonly #isCaching: boolean
  #last: HistoryPage | undefined
  #lastServed = 0
  /** The history's `rewrites` when the last page was read. */
  #lastRewrites = 0
  /** The revision of the last put, if that was read singly. */
  #singleMain = -Infinity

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
    if (!this.#isCaching && !this.#pages.isCachedAt(main, sub)) this.diskReads += 1
    // Keys that were written one after another are read faster by the page.
    const isAdjacent = Math.abs(main - this.#singleMain) <= 1
    const single = isAdjacent || this.#staysCached ? undefined : this.#pages.singleRecord(main, sub)
    this.#singleMain = single === undefined ? -Infinity : main
    return single ?? putIn(this.#turnTo(main, sub), main, sub)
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
