import type { HistoryPage } from './history-page.ts'
import type { PageSummary } from './page-summary.ts'

/** The share of the cache for pages that were written, but not read since. */
const UNREAD_SHARE = 1 / 16
/**
 * Writes make pages obsolete, so each new page ages this many others. A page takes two steps to
 * go, so under writes the cache grows only while more pages are missed than written.
 */
const AGING_STEPS = 4
/** The share of the cache that does not age. */
const AGELESS_SHARE = 1 / 16

/**
 * The closed pages that stay in memory, bounded in bytes. Most history is never read, and a page
 * that stays long is freed only by a full garbage collection. So a new page goes unless read soon.
 */
export class PageCache {
  readonly #bytesMax: number
  /** Both in eviction order. */
  readonly #unread = new Set<PageSummary>()
  readonly #read = new Set<PageSummary>()
  #unreadBytes = 0
  #readBytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#unreadBytes + this.#readBytes
  }

  /** Keeps the page of a slot that was just closed. */
  addWritten(slot: PageSummary): void {
    this.#unread.add(slot)
    this.#unreadBytes += sizeOf(slot)
    for (const oldest of this.#unread) {
      if (this.#unreadBytes <= this.#bytesMax * UNREAD_SHARE) break
      this.#unread.delete(oldest)
      this.#unreadBytes -= sizeOf(oldest)
      if (oldest.touched && oldest.page !== undefined) this.addRead(oldest, oldest.page)
      else oldest.page = undefined
    }
    this.#evict(AGELESS_SHARE, AGING_STEPS)
  }

  /** Keeps a page that a read has needed. */
  addRead(slot: PageSummary, page: HistoryPage): void {
    slot.page = page
    this.#read.add(slot)
    this.#readBytes += sizeOf(slot)
    this.#evict(1 - UNREAD_SHARE, Infinity)
  }

  /** Drops a slot's page, if it is cached. */
  forget(slot: PageSummary): void {
    if (this.#unread.delete(slot)) this.#unreadBytes -= sizeOf(slot)
    else if (this.#read.delete(slot)) this.#readBytes -= sizeOf(slot)
    else return
    slot.page = undefined
  }

  /** Shrinks the read pages towards a share of the cache, looking at `steps` of them at most. */
  #evict(share: number, steps: number): void {
    let left = steps
    for (const oldest of this.#read) {
      if (this.#readBytes <= this.#bytesMax * share || this.#read.size === 1 || left-- === 0) return
      if (oldest.touched) {
        // A page that was read since the last round gets a second chance.
        this.#read.delete(oldest)
        this.#read.add(oldest)
        oldest.touched = false
      } else this.forget(oldest)
    }
  }
}

function sizeOf({ page }: PageSummary): number {
  return page?.bytes.length ?? 0
}
