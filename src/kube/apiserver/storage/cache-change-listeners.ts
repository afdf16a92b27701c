import type { ObjectChangeEvent } from './watch-event-log.ts'
import { fieldTermsOf } from './terms.ts'

type CacheChangeListener = () => void

/** The term of listeners that want every change below their path. */
const ANY = ''

/** Listeners by path and index term, so that a change costs nothing for those it cannot concern. */
export class CacheChangeListeners {
  readonly #byPath = new Map<string, Map<string, Set<CacheChangeListener>>>()

  /** Returns a function that unsubscribes. */
  add(path: string, listener: CacheChangeListener, term: string = ANY): () => void {
    const byTerm = this.#byPath.get(path) ?? new Map<string, Set<CacheChangeListener>>()
    const listeners = byTerm.get(term) ?? new Set()
    this.#byPath.set(path, byTerm.set(term, listeners.add(listener)))
    return () => {
      if (!listeners.delete(listener)) return
      if (listeners.size === 0) byTerm.delete(term)
      if (byTerm.size === 0) this.#byPath.delete(path)
    }
  }

  all(): readonly CacheChangeListener[] {
    const sets = [...this.#byPath.values()].flatMap((byTerm) => [...byTerm.values()])
    return sets.flatMap((listeners) => [...listeners])
  }

  /** Adds the listeners that a change concerns to `found`. */
  collect(event: ObjectChangeEvent, found: Set<CacheChangeListener>): void {
    const { path } = event
    for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
      this.#collectAt(path.slice(0, end + 1), event, found)
    }
    this.#collectAt(path, event, found)
  }

  #collectAt(
    path: string,
    { now, before }: ObjectChangeEvent,
    found: Set<CacheChangeListener>,
  ): void {
    const byTerm = this.#byPath.get(path)
    if (byTerm === undefined) return
    const terms = [ANY]
    if (byTerm.size > 1 || !byTerm.has(ANY)) {
      // An object that loses a term leaves the selection, which its listener must hear too.
      for (const state of [now, before]) if (state !== undefined) terms.push(...fieldTermsOf(state))
    }
    for (const term of terms) for (const listener of byTerm.get(term) ?? []) found.add(listener)
  }
}
