import { assert } from '../../../../base/index.ts'
import { MvccError } from '../errors.ts'
import { StoredEvent } from '../stored-event.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import type { HistoryPage } from './history-page.ts'
import type { HistoryPages } from './history-pages.ts'
import { createsAt, keyAt } from './record.ts'
import type { MvccReadView } from '../view.ts'

/** The first revision that a write can have; an empty store stands at 1. */
export const FIRST_REVISION = 2

/** The writes of one revision, in order. */
export interface HistoryRevision {
  readonly revision: number
  readonly events: readonly StoredEvent[]
}

/** Consecutive revisions of history; `next` is the revision to continue from. */
export interface HistorySlice {
  readonly revisions: readonly HistoryRevision[]
  readonly next: number
}

/** Limits on a slice. A revision is never split. */
export interface HistorySliceLimits {
  readonly revisionsMax: number
  readonly bytesMax: number
}

/**
 * Reads history from revision `from`, which may equal the compacted revision. Returns nothing for a
 * future revision. Throws `compacted` for an older one.
 */
export function readHistory(
  store: MvccReadView,
  from: number,
  limits: HistorySliceLimits,
): HistorySlice {
  if (from < store.compactRevision) throw new MvccError('compacted')
  const revisions: HistoryRevision[] = []
  let bytes = 0
  let next = Math.max(from, FIRST_REVISION)
  if (next > store.revision) return { revisions, next }
  // The store was restored from a backup that has no writes.
  if (store.pages.empty) return { revisions, next: store.revision + 1 }
  const cursor = new HistoryRecordCursor(store.pages, next)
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
 * Counts how many keys a span has gained since an older revision, from the writes in between. The
 * cost depends on the number of writes, not of keys.
 */
export class AddedKeysCounter {
  gained = 0
  readonly #span: MvccKeySpan
  readonly #until: number
  readonly #cursor: HistoryRecordCursor

  constructor(view: MvccReadView, span: MvccKeySpan, revision: number) {
    this.#span = span
    this.#until = view.revision
    this.#cursor = new HistoryRecordCursor(view.pages, revision + 1)
  }

  /** Reads at most `writesMax` writes. Returns true once `gained` is final. */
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

/** Iterates over records in history order. */
export class HistoryRecordCursor {
  readonly #pages: HistoryPages
  page: HistoryPage
  at: number

  /** Starts at the first record of revision `main`, or at the end if there is none. */
  constructor(pages: HistoryPages, main: number) {
    this.#pages = pages
    this.page = pages.pageOf(main, 0)
    this.at = this.page.find(main, 0)
    this.#turn()
  }

  /** The revision of the current record; -1 at the end. */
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
    // Seek from the last record, because a compaction may have rewritten the page meanwhile.
    const last = page.count - 1
    const next = this.#pages.pageAfter({ main: page.mainAt(last), sub: page.subAt(last) })
    if (next === undefined) return
    this.page = next
    this.at = 0
  }
}
