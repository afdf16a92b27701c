import type { EventLog } from '../../storage/event-log.ts'
import type { EventLogs } from '../../storage/event-logs.ts'
import type { ObjectCache } from '../../storage/object-cache.ts'
import { seenChange, type Selection } from '../../storage/selection.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { ApiError } from '../../api-error.ts'
import type { WatchOptions } from './watch-options.ts'

/** An event for a watcher. */
export type Told =
  | {
      readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
      readonly stored: StoredObject
      /** The cache of encodings that all watchers of this change share. */
      readonly encoded: Map<string, Uint8Array> | undefined
    }
  | { readonly type: 'BOOKMARK'; readonly revision: number; readonly endsInitial: boolean }

/**
 * The events of one watch, pulled as the client reads them. It keeps a position in the shared log
 * instead of a queue, so a slow client costs no memory. The watch expires once the log drops that
 * position.
 */
export class WatchFeed {
  readonly #cache: ObjectCache
  readonly #selection: Selection
  readonly #logs: EventLogs
  readonly #log: EventLog
  /** The initial objects still to send, in reverse order so that sent ones are released. */
  readonly #state: StoredObject[]
  #place: number
  /** The revision up to which events were delivered. */
  #told: number
  #owesMark: boolean

  /** The cache must have reached the start revision. Throws `ApiError` if that has expired. */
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

  /** The next event, or undefined if there is none yet. Throws `ApiError` if the watch expired. */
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
      // Not a spread: Node 20 creates a hidden class each time a field is added to a copy.
      return { type: change.type, stored: change.stored, encoded: this.#log.encodedAt(place) }
    }
    return undefined
  }

  /** A bookmark at the cache's revision. Valid only right after `next` returned undefined. */
  bookmark(): Told {
    return { type: 'BOOKMARK', revision: this.#cache.revision, endsInitial: false }
  }

  #sendAway(): never {
    const { forgotten } = this.#cache.logs.of(this.#selection.prefix)
    throw new ApiError('Expired', `too old resource version: ${this.#told} (${forgotten})`)
  }
}

/** The selected objects, oldest last. Sent from the end, they let a client resume after a cut. */
export function stateOf({ index, counts }: ObjectCache, selection: Selection): StoredObject[] {
  const found: StoredObject[] = []
  counts.visited += index.select(selection, selection.prefix, ({ stored }) => {
    found.push(stored)
    return true
  })
  counts.returned += found.length
  return found.toSorted((a, b) => b.revision - a.revision)
}
