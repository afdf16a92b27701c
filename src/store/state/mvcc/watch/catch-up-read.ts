import { StoredEvent } from '../stored-event.ts'
import { FIRST_REVISION, HistoryRecordCursor } from '../history/history.ts'
import { keyAt } from '../history/record.ts'
import type { MvccReadView } from '../view.ts'
import type { WatchersByKeyIndex } from './interest.ts'
import type { WatchLimits } from './limits.ts'

/**
 * One read of history that collects events for the interests of an index. It covers at least one
 * revision, and ends at the current revision or a full batch. It pauses when the time slice is up,
 * so a batch does not depend on the machine's speed. Its first revision must stay pinned.
 */
export class CatchUpRead {
  readonly #store: MvccReadView
  readonly #index: WatchersByKeyIndex
  readonly #limits: WatchLimits
  readonly #end: number
  readonly #cursor: HistoryRecordCursor | undefined
  #at: number
  /** The cost of the matching events of the completed revisions. */
  #bytes = 0
  #readBytes = 0
  #isLong = false
  /** The cost of those of the current revision, which is always read to its end. */
  #partBytes = 0

  constructor(store: MvccReadView, index: WatchersByKeyIndex, from: number, limits: WatchLimits) {
    this.#store = store
    this.#index = index
    this.#limits = limits
    this.#end = Math.min(store.revision + 1, from + limits.batchRevisions)
    // Restored from a backup without a single write, it has revisions and no history.
    const { empty } = store.pages
    this.#cursor = empty
      ? undefined
      : new HistoryRecordCursor(store.pages, Math.max(from, FIRST_REVISION))
    this.#at = from
  }

  /** The revision to continue from. */
  get next(): number {
    return this.#at
  }

  /** The cost of the collected events. */
  get bytes(): number {
    return this.#bytes
  }

  /** Whether it read a very long revision, which must not be read again for each watcher. */
  get isLong(): boolean {
    return this.#isLong
  }

  /** Continues the read. Returns true when it is complete. */
  step(mayGoOn: () => boolean): boolean {
    const { batchBytes, readBytes, readRevisions } = this.#limits
    let revisions = 0
    let bytes = 0
    while (this.#at < this.#end && this.#bytes < batchBytes && this.#readBytes < readBytes) {
      if (revisions === readRevisions || bytes >= batchBytes) {
        if (!mayGoOn()) return false
        revisions = bytes = 0
      }
      const read = this.#readRevision(mayGoOn)
      if (read === undefined) return false
      this.#at += 1
      this.#bytes += this.#partBytes
      this.#partBytes = 0
      this.#readBytes += read
      revisions += 1
      bytes += read
    }
    return true
  }

  /** Returns the bytes of the revision's records; undefined if it paused. */
  #readRevision(mayGoOn: () => boolean): number | undefined {
    const cursor = this.#cursor
    let bytes = 0
    for (let writes = 0; cursor?.main === this.#at; cursor.advance()) {
      if (writes === this.#limits.readWrites) {
        this.#isLong = true
        if (!mayGoOn()) return undefined
        writes = 0
      }
      writes += 1
      bytes += this.#spread(cursor)
    }
    return bytes
  }

  #spread({ at, page }: HistoryRecordCursor): number {
    const key = keyAt(page, at)
    let event: StoredEvent | undefined
    this.#index.visit(key, (interest) => {
      interest.push((event ??= new StoredEvent(this.#store, page, at)))
    })
    if (event !== undefined) this.#partBytes += event.cost
    return page.endAt(at) - page.startAt(at)
  }
}
