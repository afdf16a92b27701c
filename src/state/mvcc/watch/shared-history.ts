import type { Interest } from './interest.ts'
import type { Watcher } from './watcher.ts'

/** What was read of the past, for watchers that were not told yet. */
export interface ReadPast {
  /** The events that each of them waits for; those who see the same share them. */
  readonly cohort: Map<Watcher, Interest>
  /** The revision that they go on from. */
  readonly next: number
  /** What its events cost. */
  readonly bytes: number
}

/**
 * Very long revisions that were read, until all are told who were to be. A stream takes them for
 * one of its watches after the other, and each would have to read and encode them anew. Of too many
 * the oldest are forgotten, and read again where they are wanted.
 */
export class SharedPast {
  readonly #bytesMax: number
  #read: readonly ReadPast[] = []

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  add(past: ReadPast): void {
    let left = this.#bytesMax
    this.#read = [past, ...this.#read].filter(({ bytes }) => (left -= bytes) >= 0)
  }

  /** What was read for a watcher, if that is still known. */
  of(watcher: Watcher): ReadPast | undefined {
    return this.#read.find(({ cohort }) => cohort.has(watcher))
  }

  /** The watcher was told, or has ended. */
  leave(watcher: Watcher): void {
    if (this.#read.length === 0) return
    for (const { cohort } of this.#read) cohort.delete(watcher)
    this.#read = this.#read.filter(({ cohort }) => cohort.size > 0)
  }

  clear(): void {
    this.#read = []
  }
}
