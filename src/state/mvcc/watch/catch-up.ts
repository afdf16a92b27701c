import { StoredEvent } from '../event.ts'
import { FIRST_REVISION, RecordCursor } from '../history/history.ts'
import { keyAt } from '../history/record.ts'
import type { View } from '../view.ts'
import type { WatchIndex } from './interest.ts'
import type { WatchLimits } from './limits.ts'

/**
 * One reading of the past, which gives the interests of an index their events: until now, or until
 * a batch is full, and always of one revision at least. Where the host's time is up before, the
 * reading is left, and gone on with: what comes in one batch does not hang on how fast a machine
 * is. Meanwhile the revision that it began at must be pinned.
 */
export class PastReading {
  readonly #store: View
  readonly #index: WatchIndex
  readonly #limits: WatchLimits
  readonly #end: number
  readonly #cursor: RecordCursor | undefined
  #at: number
  /** What the events cost that somebody wanted, of whole revisions. */
  #bytes = 0
  #readBytes = 0
  #isLong = false
  /** And those of the one that is being read: however many they are, it is read to its end. */
  #partBytes = 0

  constructor(store: View, index: WatchIndex, from: number, limits: WatchLimits) {
    this.#store = store
    this.#index = index
    this.#limits = limits
    this.#end = Math.min(store.revision + 1, from + limits.batchRevisions)
    // Restored from a backup without a single write, it has revisions and no history.
    const { empty } = store.pages
    this.#cursor = empty ? undefined : new RecordCursor(store.pages, Math.max(from, FIRST_REVISION))
    this.#at = from
  }

  /** The revision to go on from. */
  get next(): number {
    return this.#at
  }

  /** What the events cost that it gave. */
  get bytes(): number {
    return this.#bytes
  }

  /** Whether a very long revision was among them: it is not to be read for each watcher. */
  get isLong(): boolean {
    return this.#isLong
  }

  /** Reads on; answers whether it has come to its end. */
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

  /** Answers the bytes of its records; undefined when it is to be gone on with. */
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

  #spread({ at, page }: RecordCursor): number {
    const key = keyAt(page, at)
    let event: StoredEvent | undefined
    this.#index.visit(key, (interest) => {
      interest.push((event ??= new StoredEvent(this.#store, page, at)))
    })
    if (event !== undefined) this.#partBytes += event.cost
    return page.endAt(at) - page.startAt(at)
  }
}
