import type { SpanWatcherGroup } from './interest.ts'
import type { Watcher } from './watcher.ts'

/** Events read from history for watchers that have not received them yet. */
export interface UndeliveredHistoryEvents {
  /** Each watcher's pending events. Watchers of the same span share them. */
  readonly cohort: Map<Watcher, SpanWatcherGroup>
  /** The revision that the watchers continue from. */
  readonly next: number
  /** The cost of the events. */
  readonly bytes: number
}

/**
 * Keeps very long revisions until all their watchers have received them. A stream serves its
 * watches one after another, and each would otherwise read and encode the revision again. Over the
 * limit, the oldest are dropped and read again on demand.
 */
export class SharedHistory {
  readonly #bytesMax: number
  #read: readonly UndeliveredHistoryEvents[] = []

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  add(past: UndeliveredHistoryEvents): void {
    let left = this.#bytesMax
    this.#read = [past, ...this.#read].filter(({ bytes }) => (left -= bytes) >= 0)
  }

  /** The events kept for a watcher, if any. */
  of(watcher: Watcher): UndeliveredHistoryEvents | undefined {
    return this.#read.find(({ cohort }) => cohort.has(watcher))
  }

  /** Releases a watcher that has received its events or has ended. */
  leave(watcher: Watcher): void {
    if (this.#read.length === 0) return
    for (const { cohort } of this.#read) cohort.delete(watcher)
    this.#read = this.#read.filter(({ cohort }) => cohort.size > 0)
  }

  clear(): void {
    this.#read = []
  }
}
