import type { WatchEventLog } from '../../storage/watch-event-log.ts'
import type { WatchEventLogs } from '../../storage/watch-event-logs.ts'
import type { WatchCacheContents } from '../../storage/watch-cache-contents.ts'
import { seenChange, type ObjectSelection } from '../../storage/selection.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { fieldTerm } from '../../storage/terms.ts'
import { ApiError } from '../../api-error.ts'
import type { ParsedWatchOptions } from './watch-options.ts'

/** An event for a watcher. */
export type StoredWatchEvent =
  | {
      readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
      readonly stored: StoredObject
      /** The previous version of a MODIFIED object. */
      readonly before?: StoredObject | undefined
      /** The cache of encodings that all watchers of this change share. */
      readonly encoded: Map<string, Uint8Array> | undefined
    }
  | { readonly type: 'BOOKMARK'; readonly revision: number; readonly endsInitial: boolean }

/**
 * The events of one watch, pulled as the client reads them. It keeps a position in the shared log
 * instead of a queue, so a slow client costs no memory. The watch expires once the log drops that
 * position.
 */
export class ApiWatchEventFeed {
  readonly #cache: WatchCacheContents
  readonly #selection: ObjectSelection
  readonly #logs: WatchEventLogs
  readonly #log: WatchEventLog
  /** The initial objects still to send, in reverse order so that sent ones are released. */
  readonly #state: StoredObject[]
  #position: number
  /** The revision up to which events were delivered. */
  #revision: number
  #owesBookmark: boolean
  #isListening = false
  /** The feed has reached the end of the log, and has been told of no change since. */
  #isIdle = false

  /** The cache must have reached the start revision. Throws `ApiError` if that has expired. */
  constructor(
    cache: WatchCacheContents,
    { selection, from, sendsState, marksState }: ParsedWatchOptions,
  ) {
    this.#cache = cache
    this.#selection = selection
    this.#logs = cache.logs
    this.#log = this.#logs.of(selection.prefix)
    this.#revision = sendsState ? cache.revision : from || cache.revision
    const isResumed = !sendsState && this.#revision === from
    const position = isResumed ? this.#log.resumedAfter(from) : this.#log.after(this.#revision)
    this.#position = position ?? this.#expire()
    this.#state = sendsState ? stateOf(cache, selection) : []
    this.#owesBookmark = marksState
  }

  /**
   * Calls `wake` after each change that may concern this watch, and returns a function that stops
   * it. The feed then skips all other changes, so they neither cost it time nor make it expire.
   */
  listen(wake: () => void): () => void {
    const { prefix, fields } = this.#selection
    const term = fields.map(fieldTerm).find((one) => one !== undefined)
    const onChange = (): void => {
      if (this.#isIdle) this.#skipTo(this.#cache.revision - 1)
      this.#isIdle = false
      wake()
    }
    this.#isListening = true
    return this.#cache.listen(prefix, onChange, term)
  }

  /** The next event, or undefined if there is none yet. Throws `ApiError` if the watch expired. */
  next(): StoredWatchEvent | undefined {
    const stored = this.#state.pop()
    if (stored !== undefined) return { type: 'ADDED', stored, encoded: undefined }
    if (this.#owesBookmark) {
      this.#owesBookmark = false
      return { type: 'BOOKMARK', revision: this.#revision, endsInitial: true }
    }
    if (this.#cache.logs !== this.#logs) this.#expire()
    if (this.#isIdle) return undefined
    while (this.#position < this.#log.end) {
      const position = this.#position++
      const event = this.#log.at(position) ?? this.#expire()
      this.#revision = event.revision
      if (!event.path.startsWith(this.#selection.prefix)) continue
      const change = seenChange(this.#selection, event)
      if (change === undefined) continue
      const before = change.type === 'MODIFIED' ? event.before?.stored : undefined
      return {
        type: change.type,
        stored: change.stored,
        before,
        encoded: this.#log.encodedAt(position),
      }
    }
    this.#isIdle = this.#isListening
    return undefined
  }

  /** A bookmark at the cache's revision. Valid only right after `next` returned undefined. */
  bookmark(): StoredWatchEvent {
    return { type: 'BOOKMARK', revision: this.#cache.revision, endsInitial: false }
  }

  #skipTo(revision: number): void {
    if (revision <= this.#revision || this.#cache.logs !== this.#logs) return
    this.#revision = revision
    this.#position = this.#log.after(revision) ?? this.#position
  }

  #expire(): never {
    const { forgotten } = this.#cache.logs.of(this.#selection.prefix)
    throw new ApiError('Expired', `too old resource version: ${this.#revision} (${forgotten})`)
  }
}

/** The selected objects, oldest last. Sent from the end, they let a client resume after a cut. */
export function stateOf(
  { index, counts }: WatchCacheContents,
  selection: ObjectSelection,
): StoredObject[] {
  const found: StoredObject[] = []
  counts.visited += index.select(selection, selection.prefix, ({ stored }) => {
    found.push(stored)
    return true
  })
  counts.returned += found.length
  return found.toSorted((a, b) => b.revision - a.revision)
}
