import type { HistoryPosition } from './history-page.ts'
import type { PageSummary } from './page-summary.ts'

/** The summaries of all pages, numbered in the order of history. */
export class SlotTable {
  readonly #slots: PageSummary[] = []
  /** Each slot's `main`. A search through the slots would miss the cache at each step. */
  readonly #mains: number[] = []
  /** The result of the last search. */
  #lastFound = 0

  get all(): readonly PageSummary[] {
    return this.#slots
  }

  push(slot: PageSummary): void {
    this.#slots.push(slot)
    this.#mains.push(slot.main)
  }

  /** Lets a slot begin at a later record of its own. */
  moveStart(slot: PageSummary, { main, sub }: HistoryPosition): void {
    this.#mains[this.numberOf(slot.main, slot.sub)] = main
    slot.main = main
    slot.sub = sub
  }

  /**
   * Removes the empty slots between `from` and `to`. A compaction calls this in each of thousands
   * of steps, and scanning all slots each time took half a CPU.
   */
  removeEmpty(from: number, to: number): void {
    const kept = this.#slots.slice(from, to).filter(({ count }) => count > 0)
    if (kept.length === to - from) return
    for (const [at, slot] of kept.entries()) {
      this.#slots[from + at] = slot
      this.#mains[from + at] = slot.main
    }
    this.#slots.splice(from + kept.length, to - from - kept.length)
    this.#mains.splice(from + kept.length, to - from - kept.length)
  }

  /** The last slot that begins at or before the position. */
  find(main: number, sub: number): PageSummary | undefined {
    return this.#slots[this.numberOf(main, sub)]
  }

  /** The number of the slot that {@link find} returns; -1 if there is none. */
  numberOf(main: number, sub: number): number {
    // A range read often finds neighbouring keys in the same page.
    if (this.#beginsBy(this.#lastFound, main, sub)) {
      if (!this.#beginsBy(this.#lastFound + 1, main, sub)) return this.#lastFound
    }
    let low = 0
    let high = this.#slots.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#beginsBy(middle, main, sub)) low = middle + 1
      else high = middle
    }
    this.#lastFound = Math.max(low - 1, 0)
    return low - 1
  }

  /** Whether slot `at` exists and begins at or before the position. */
  #beginsBy(at: number, main: number, sub: number): boolean {
    if (at >= this.#mains.length) return false
    const first = this.#mains[at] as number
    return first < main || (first === main && (this.#slots[at] as PageSummary).sub <= sub)
  }
}
