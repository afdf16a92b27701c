import { WatchEventLogs } from './watch-event-logs.ts'
import { LEASES } from './leader-write-fences.ts'
import type { IndexedCacheObject } from './indexed.ts'
import { CacheChangeListeners } from './cache-change-listeners.ts'
import { WatchCacheIndex } from './watch-cache-index.ts'

const HISTORY_BYTES = 64 << 20
const LOOK_BACK_MAX = 1000

/** The new state of a path; `now` is undefined after a deletion. */
export interface WatchCacheChange {
  readonly path: string
  readonly now: IndexedCacheObject | undefined
}

/** A caller that waits for a revision. */
interface CacheRevisionWaiter {
  readonly revision: number
  readonly resolve: () => void
}

/**
 * All objects at one revision, and the recent changes. Each revision is applied atomically, so
 * readers never see part of one.
 */
export class WatchCacheContents {
  /** How many objects lists have scanned and returned. */
  readonly counts = { visited: 0, returned: 0 }
  /** No object but Leases has changed after this revision. */
  lastChange = 0
  readonly #listeners = new CacheChangeListeners()
  #index = new WatchCacheIndex()
  #logs = new WatchEventLogs(0, HISTORY_BYTES)
  #revision = 0
  #waiting: CacheRevisionWaiter[] = []

  get index(): WatchCacheIndex {
    return this.#index
  }

  /** The cache has all changes up to this revision; 0 before it is loaded. */
  get revision(): number {
    return this.#revision
  }

  /** Whether a caller is waiting for a later revision. */
  get isAwaited(): boolean {
    return this.#waiting.length > 0
  }

  /** The recent changes. `restart` replaces this object, which tells watchers of the gap. */
  get logs(): WatchEventLogs {
    return this.#logs
  }

  /** Whether nothing below `path` has changed since `revision`; false if that is unknown. */
  isUnchanged(path: string, revision: number): boolean {
    const log = this.#logs.of(path)
    const position = log.after(revision)
    if (position === undefined || log.end - position > LOOK_BACK_MAX) return false
    for (let at = position; at < log.end; at++) {
      if (log.at(at)?.path.startsWith(path) === true) return false
    }
    return true
  }

  /**
   * Calls `listener` after changes to objects below `path`; with `term`, only to those that have or
   * had this index term. Returns a function that unsubscribes.
   */
  listen(path: string, listener: () => void, term?: string): () => void {
    return this.#listeners.add(path, listener, term)
  }

  /** Resolves once the cache has reached `revision`. Never settles if the signal aborts first. */
  reached(revision: number, signal?: AbortSignal): Promise<void> {
    if (revision <= this.#revision) return Promise.resolve()
    return new Promise((resolve) => {
      const one = { revision, resolve }
      this.#waiting.push(one)
      signal?.addEventListener('abort', () => {
        this.#waiting = this.#waiting.filter((other) => other !== one)
      })
    })
  }

  /** Replaces all objects and discards the history. Revision 0 marks the cache as not loaded. */
  restart(index: WatchCacheIndex, revision: number): void {
    this.#index = index
    this.#revision = 0
    this.lastChange = revision
    this.#logs = new WatchEventLogs(revision, HISTORY_BYTES)
    this.advance(revision)
    this.wakeAll()
  }

  /** Applies all changes of one revision. */
  change(revision: number, changes: readonly WatchCacheChange[]): void {
    const notified = new Set<() => void>()
    for (const { path, now } of changes) {
      const before = now === undefined ? this.#index.delete(path) : this.#index.set(now)
      if (now === undefined && before === undefined) continue
      if (!path.startsWith(LEASES)) this.lastChange = revision
      const event = { revision, path, now, before }
      this.#logs.add(event)
      this.#listeners.collect(event, notified)
    }
    this.advance(revision)
    for (const listener of notified) listener()
  }

  /** Calls the listeners of all paths, although no object has changed. */
  protected wakeAll(): void {
    for (const listener of this.#listeners.all()) listener()
  }

  /** Records that nothing else has changed up to `revision`. */
  advance(revision: number): void {
    if (revision <= this.#revision) return
    this.#revision = revision
    if (this.#waiting.length === 0) return
    const ready = this.#waiting
    const waiting = [] as CacheRevisionWaiter[]
    this.#waiting = waiting
    for (const one of ready) {
      if (one.revision > revision) waiting.push(one)
      else one.resolve()
    }
  }
}
