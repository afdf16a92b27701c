import type { ValuePartReader } from '../../../../base/index.ts'
import type { HistoryPage, HistoryPosition } from './history-page.ts'

/** The in-memory summary of a page, whether or not the page is cached. */
export class PageSummary implements HistoryPosition {
  main: number
  sub: number
  count: number
  used: number
  /** The number of compacted records. */
  dead = 0
  /** Pairs of main and sub: the dead records whose marks are not stored yet. */
  unmarked: number[] = []
  page: HistoryPage | undefined
  /** The block of its outline in `PageOutlines`. It has `count` entries. */
  outline: number | undefined
  /** Reads from the place where the backend last had the page. */
  readPart: ValuePartReader | undefined
  /** Whether the page was read since the last eviction round. */
  touched = false

  constructor(page: HistoryPage) {
    this.main = page.main
    this.sub = page.sub
    this.count = page.count
    this.used = page.used
  }

  /** Whether the backend has dead marks for this page. */
  get marked(): boolean {
    return this.dead > this.unmarked.length / 2
  }
}
