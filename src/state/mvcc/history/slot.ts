import type { Page, RecordPlace } from './page.ts'

/** What is known of a page that may lie in the backend alone. */
export class Slot implements RecordPlace {
  main: number
  sub: number
  count: number
  used: number
  /** Records that a compaction has no use for. */
  dead = 0
  /** Pairs of main and sub: those of them that the backend does not know of. */
  unmarked: number[] = []
  page: Page | undefined
  /** Read since the cache last looked at it. */
  touched = false

  constructor(page: Page) {
    this.main = page.main
    this.sub = page.sub
    this.count = page.count
    this.used = page.used
  }

  /** Whether the backend has marks of it. */
  get marked(): boolean {
    return this.dead > this.unmarked.length / 2
  }
}

/**
 * Takes out those of the slots from `from` up to `to` that have no records left. A compaction does
 * so in each of thousands of steps: to go through all slots each time took half of a processor.
 */
export function removeEmpty(slots: Slot[], from: number, to: number): void {
  const kept = slots.slice(from, to).filter(({ count }) => count > 0)
  if (kept.length === to - from) return
  for (const [at, slot] of kept.entries()) slots[from + at] = slot
  slots.splice(from + kept.length, to - from - kept.length)
}
