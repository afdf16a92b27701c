import { EventLogs } from './event-logs.ts'
import { ObjectIndex, type Indexed } from './object-index.ts'

const HISTORY_BYTES = 64 << 20
const LOOK_BACK_MAX = 1000

/** What became of the object at a path: undefined when it is gone. */
export interface Change {
  readonly path: string
  readonly now: Indexed | undefined
}

/** Whoever waits for a revision. */
interface Waiting {
  readonly revision: number
  readonly resolve: () => void
}

/**
 * All objects as they stood at one revision, with the changes that led there. It goes from one
 * revision to the next at once, so that whoever looks sees nothing half-done.
 */
export class ObjectCache {
  /** What lists have cost, and what came of it. */
  readonly counts = { visited: 0, returned: 0 }
  readonly #listeners = new Map<string, Set<() => void>>()
  #index = new ObjectIndex()
  #logs = new EventLogs(0, HISTORY_BYTES)
  #revision = 0
  #waiting: Waiting[] = []

  get index(): ObjectIndex {
    return this.#index
  }

  /** All changes up to here are in; 0 as long as nothing was loaded. */
  get revision(): number {
    return this.#revision
  }

  /** Whether somebody waits for a revision that is not in yet. */
  get isAwaited(): boolean {
    return this.#waiting.length > 0
  }

  /** The changes that led here; others once some of them were lost. */
  get logs(): EventLogs {
    return this.#logs
  }

  /**
   * Whether nothing below `path` is known to have changed since `revision`; false when in doubt.
   */
  isUnchanged(path: string, revision: number): boolean {
    const log = this.#logs.of(path)
    const place = log.after(revision)
    if (place === undefined || log.end - place > LOOK_BACK_MAX) return false
    for (let at = place; at < log.end; at++) {
      if (log.at(at)?.path.startsWith(path) === true) return false
    }
    return true
  }

  /**
   * Calls `listener` after changes of objects whose paths begin with `path`, until it is undone.
   */
  listen(path: string, listener: () => void): () => void {
    const listeners = this.#listeners.get(path) ?? new Set()
    this.#listeners.set(path, listeners)
    listeners.add(listener)
    return () => {
      listeners.delete(listener)
      if (listeners.size === 0) this.#listeners.delete(path)
    }
  }

  /** Resolves once the changes up to `revision` are in; never when the signal came before. */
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

  /**
   * Begins anew with these objects: what happened before is not known any more. At revision 0
   * they are not known to be there either.
   */
  restart(index: ObjectIndex, revision: number): void {
    this.#index = index
    this.#revision = 0
    this.#logs = new EventLogs(revision, HISTORY_BYTES)
    this.advance(revision)
    for (const listeners of this.#listeners.values()) for (const listener of listeners) listener()
  }

  /** Takes all that has changed at a revision. */
  change(revision: number, changes: readonly Change[]): void {
    const told = new Set<() => void>()
    for (const { path, now } of changes) {
      const before = now === undefined ? this.#index.delete(path) : this.#index.set(now)
      if (now === undefined && before === undefined) continue
      this.#logs.add({ revision, path, now, before })
      for (const listener of this.#listenersOf(path)) told.add(listener)
    }
    this.advance(revision)
    for (const listener of told) listener()
  }

  /** Nothing else has changed up to `revision`. */
  advance(revision: number): void {
    if (revision <= this.#revision) return
    this.#revision = revision
    if (this.#waiting.length === 0) return
    const ready = this.#waiting
    const waiting = [] as Waiting[]
    this.#waiting = waiting
    for (const one of ready) {
      if (one.revision > revision) waiting.push(one)
      else one.resolve()
    }
  }

  *#listenersOf(path: string): Generator<() => void, void, void> {
    for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
      yield* this.#listeners.get(path.slice(0, end + 1)) ?? []
    }
    yield* this.#listeners.get(path) ?? []
  }
}
