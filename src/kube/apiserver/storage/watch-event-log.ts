import type { IndexedCacheObject } from './indexed.ts'

/** One change of one object. `now` is undefined when it was deleted, `before` when it is new. */
export interface ObjectChangeEvent {
  readonly revision: number
  readonly path: string
  readonly now: IndexedCacheObject | undefined
  readonly before: IndexedCacheObject | undefined
}

/** Encodings are cached for this many of the latest events. */
const FRESH = 256
/** As in kube-apiserver, this many events stay at any age, for clients that take no bookmarks. */
const KEPT_MIN = 100

/**
 * The recent changes, in order. Each watcher keeps a position in this log instead of a queue, so a
 * stalled watcher costs no memory. A watcher whose position is dropped must list again.
 */
export class WatchEventLog {
  #events: ObjectChangeEvent[] = []
  /** Cached encodings of recent events, by position. */
  readonly #encoded = new Map<number, Map<string, Uint8Array>>()
  /** The position of the oldest retained event. */
  #first = 0
  #bytes = 0
  /** Changes up to this revision may be missing. */
  #forgotten: number

  constructor(startRevision: number) {
    this.#forgotten = startRevision
  }

  /** The position after the last event. */
  get end(): number {
    return this.#first + this.#events.length
  }

  get forgotten(): number {
    return this.#forgotten
  }

  /**
   * The size of the retained objects. Those still in the index count, since the log may outlast
   * them.
   */
  get bytes(): number {
    return this.#bytes
  }

  add(event: ObjectChangeEvent): void {
    this.#events.push(event)
    this.#bytes += sizeOf(event)
    this.#encoded.delete(this.end - FRESH - 1)
  }

  /** The event at a position; undefined if it was dropped. */
  at(position: number): ObjectChangeEvent | undefined {
    return this.#events[position - this.#first]
  }

  /**
   * The encodings of an event by format, shared by all watchers. Undefined for an older event,
   * which a lagging watcher encodes for itself.
   */
  encodedAt(position: number): Map<string, Uint8Array> | undefined {
    if (position < this.end - FRESH) return undefined
    if (!this.#encoded.has(position)) this.#encoded.set(position, new Map())
    return this.#encoded.get(position)
  }

  /** The position of the first change after `revision`; undefined if it may have been dropped. */
  after(revision: number): number | undefined {
    if (revision < this.#forgotten) return undefined
    let low = 0
    let high = this.#events.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#events[middle]?.revision ?? Infinity) <= revision) low = middle + 1
      else high = middle
    }
    return this.#first + low
  }

  /**
   * Where a client goes on that has seen `revision`. A write that charges several quotas changes
   * them at one revision, and the client may have got only the first, so the others are repeated.
   */
  resumedAfter(revision: number): number | undefined {
    let position = this.after(revision)
    if (position === undefined) return undefined
    while (this.at(position - 2)?.revision === revision && isCharge(this.at(position - 1))) {
      position--
    }
    return position
  }

  /** Drops the older half by size, so that the cost of copying is amortized. */
  forgetHalf(): void {
    const left = this.#bytes / 2
    this.#forgetWhile(() => this.#bytes > left)
  }

  /** Drops the events up to `revision` but for the newest ones, and all cached encodings. */
  forgetUpTo(revision: number): void {
    const last = Math.min(revision, (this.#events.at(-KEPT_MIN)?.revision ?? 0) - 1)
    this.#forgetWhile((event) => event.revision <= last)
    this.#encoded.clear()
  }

  #forgetWhile(isDue: (event: ObjectChangeEvent) => boolean): void {
    let count = 0
    for (const event of this.#events) {
      // The events of one revision are dropped together.
      if (!isDue(event) && event.revision > this.#forgotten) break
      this.#bytes -= sizeOf(event)
      this.#forgotten = event.revision
      this.#encoded.delete(this.#first + count)
      count++
    }
    this.#events = this.#events.slice(count)
    this.#first += count
  }
}

function isCharge(event: ObjectChangeEvent | undefined): boolean {
  if (event?.now === undefined || event.before === undefined) return false
  return event.path.startsWith('resourcequotas/')
}

function sizeOf({ now, before }: ObjectChangeEvent): number {
  return 200 + (now?.stored.text.length ?? 0) + (before?.stored.text.length ?? 0)
}
