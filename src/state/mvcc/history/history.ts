import { assert } from '../../../base/index.ts'
import { MvccError } from '../errors.ts'
import { StoredEvent } from '../event.ts'
import type { KeySpan } from '../key-index/key-span.ts'
import type { Page } from './page.ts'
import type { Pages } from './pages.ts'
import { createsAt, keyAt } from './record.ts'
import type { View } from '../view.ts'

/** The first revision that a write can have; an empty store stands at 1. */
export const FIRST_REVISION = 2

/** All that one revision wrote, in the order of its writes. */
export interface HistoryRevision {
  readonly revision: number
  readonly events: readonly StoredEvent[]
}

/** A piece of the past; `next` is the revision to go on from. */
export interface HistorySlice {
  readonly revisions: readonly HistoryRevision[]
  readonly next: number
}

/** A slice ends once it has so many revisions or so many bytes of records; it never cuts one. */
export interface HistoryLimits {
  readonly revisionsMax: number
  readonly bytesMax: number
}

/**
 * Reads what happened from revision `from` on, which may be the compacted one; nothing when it is
 * still to come. Throws `compacted` below.
 */
export function readHistory(store: View, from: number, limits: HistoryLimits): HistorySlice {
  if (from < store.compactRevision) throw new MvccError('compacted')
  const revisions: HistoryRevision[] = []
  let bytes = 0
  let next = Math.max(from, FIRST_REVISION)
  if (next > store.revision) return { revisions, next }
  // Restored from a backup without a single write.
  if (store.pages.empty) return { revisions, next: store.revision + 1 }
  const cursor = new RecordCursor(store.pages, next)
  while (next <= store.revision) {
    if (revisions.length >= limits.revisionsMax || bytes >= limits.bytesMax) break
    const events: StoredEvent[] = []
    for (; cursor.main === next; cursor.advance()) {
      const { at, page } = cursor
      const event = new StoredEvent(store, page, at)
      bytes += event.bytes
      events.push(event)
    }
    if (events.length > 0) revisions.push({ revision: next, events })
    else assert(next <= store.restoredRevision, 'each revision that can be read has its records')
    next += 1
  }
  return { revisions, next }
}

/**
 * How many more keys of a span there were when it was made than at an older revision, by what was
 * written between: the cost is that of the writes, however many keys there are.
 */
export class KeysGained {
  gained = 0
  readonly #span: KeySpan
  readonly #until: number
  readonly #cursor: RecordCursor

  constructor(view: View, span: KeySpan, revision: number) {
    this.#span = span
    this.#until = view.revision
    this.#cursor = new RecordCursor(view.pages, revision + 1)
  }

  /** Looks at no more than `writesMax` writes; true once `gained` is whole. */
  step(writesMax: number): boolean {
    const cursor = this.#cursor
    const { from, to } = this.#span
    for (let left = writesMax; cursor.main >= 0 && cursor.main <= this.#until; cursor.advance()) {
      if (left-- === 0) return false
      const { at, page } = cursor
      const key = keyAt(page, at)
      if (key < from || (to !== undefined && key >= to)) continue
      if (page.deleteAt(at)) this.gained -= 1
      else if (createsAt(page, at)) this.gained += 1
    }
    return true
  }
}

/** Goes through records in the order of history. */
export class RecordCursor {
  readonly #pages: Pages
  page: Page
  at: number

  /** At the first record of `main`, which is there, or behind all. */
  constructor(pages: Pages, main: number) {
    this.#pages = pages
    this.page = pages.pageOf(main, 0)
    this.at = this.page.find(main, 0)
    this.#turn()
  }

  /** The revision of the record it stands at; -1 behind all. */
  get main(): number {
    return this.at < this.page.count ? this.page.mainAt(this.at) : -1
  }

  advance(): void {
    this.at += 1
    this.#turn()
  }

  #turn(): void {
    const { page } = this
    if (this.at < page.count) return
    // Where the page began says nothing: a compaction may have written it anew meanwhile.
    const last = page.count - 1
    const next = this.#pages.pageAfter({ main: page.mainAt(last), sub: page.subAt(last) })
    if (next === undefined) return
    this.page = next
    this.at = 0
  }
}
