import type { EventLog } from '../../storage/event-log.ts'
import type { EventLogs } from '../../storage/event-logs.ts'
import type { ObjectCache } from '../../storage/object-cache.ts'
import { seenChange, type Selection } from '../../storage/selection.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { ApiError } from '../../api-error.ts'
import type { WatchOptions } from './watch-options.ts'

/** One thing to tell a watcher. */
export type Told =
  | {
      readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
      readonly stored: StoredObject
      /** Shared by all who are told of the same change in the same form. */
      readonly encoded: Map<string, Uint8Array> | undefined
    }
  | { readonly type: 'BOOKMARK'; readonly revision: number; readonly endsInitial: boolean }

/**
 * What one watcher is told, piece by piece as he takes it. It keeps its place in the common log and
 * no queue: one who reads slowly costs nothing, and is sent away once the log has left him behind.
 */
export class WatchFeed {
  readonly #cache: ObjectCache
  readonly #selection: Selection
  readonly #logs: EventLogs
  readonly #log: EventLog
  /** Left to be told of what was there, the next at the end: what is told is not kept for him. */
  readonly #state: StoredObject[]
  #place: number
  /** All up to here was told. */
  #told: number
  #owesMark: boolean

  /** The cache must have come to where the watch begins. Throws `ApiError`. */
  constructor(cache: ObjectCache, { selection, from, sendsState, marksState }: WatchOptions) {
    this.#cache = cache
    this.#selection = selection
    this.#logs = cache.logs
    this.#log = this.#logs.of(selection.prefix)
    this.#told = sendsState ? cache.revision : from || cache.revision
    this.#place = this.#log.after(this.#told) ?? this.#sendAway()
    this.#state = sendsState ? stateOf(cache, selection) : []
    this.#owesMark = marksState
  }

  /** The next thing; undefined when there is none yet. Throws `ApiError`. */
  next(): Told | undefined {
    const stored = this.#state.pop()
    if (stored !== undefined) return { type: 'ADDED', stored, encoded: undefined }
    if (this.#owesMark) {
      this.#owesMark = false
      return { type: 'BOOKMARK', revision: this.#told, endsInitial: true }
    }
    if (this.#cache.logs !== this.#logs) this.#sendAway()
    while (this.#place < this.#log.end) {
      const place = this.#place++
      const event = this.#log.at(place) ?? this.#sendAway()
      this.#told = event.revision
      if (!event.path.startsWith(this.#selection.prefix)) continue
      const change = seenChange(this.#selection, event)
      if (change === undefined) continue
      // Not spread: for a field that is added to a copy Node 20 makes a hidden class each time.
      return { type: change.type, stored: change.stored, encoded: this.#log.encodedAt(place) }
    }
    return undefined
  }

  /** How far all is told; right after `next` had nothing. */
  bookmark(): Told {
    return { type: 'BOOKMARK', revision: this.#cache.revision, endsInitial: false }
  }

  #sendAway(): never {
    const { forgotten } = this.#cache.logs.of(this.#selection.prefix)
    throw new ApiError('Expired', `too old resource version: ${this.#told} (${forgotten})`)
  }
}

/** Oldest last: who is cut off in the midst of it can go on behind the last that he was told. */
export function stateOf({ index, counts }: ObjectCache, selection: Selection): StoredObject[] {
  const found: StoredObject[] = []
  counts.visited += index.select(selection, selection.prefix, ({ stored }) => {
    found.push(stored)
    return true
  })
  counts.returned += found.length
  return found.toSorted((a, b) => b.revision - a.revision)
}
