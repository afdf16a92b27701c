import type { ClientPath } from '../../../../base/index.ts'
import type { StoredEvent } from '../stored-event.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'

/** Whole revisions, in order. */
export interface WatchBatch {
  /** The store's revision when the batch was made: the last event's, or a newer in catching up. */
  readonly revision: number
  /** Never empty. Watchers with the same events share the array, so it works as a cache key. */
  readonly events: readonly StoredEvent[]
}

/** Where a watcher's batches go. It may start and cancel watchers while it is called. */
export interface WatchBatchSink {
  /** Whether the sink can take a batch. Call the hub's `resume` when it turns true again. */
  readonly ready: boolean
  /** Whose watcher it is. Clients take turns in catching up. */
  readonly client?: ClientPath
  deliver(batch: WatchBatch): void
  /** The watcher was cancelled, because events it has not seen are compacted below `revision`. */
  compacted(revision: number): void
}

/** Kinds of events that a watcher does not want (etcd's NOPUT and NODELETE). */
export interface WatchFilters {
  readonly puts: boolean
  readonly deletes: boolean
}

/** What to watch. */
export interface WatcherOptions {
  /** Not empty. */
  readonly span: MvccKeySpan
  /** 0: from the next revision on. Never negative. */
  readonly startRevision: number
  readonly without: WatchFilters
  readonly sink: WatchBatchSink
}

/**
 * The states of a watcher:
 * - `synced`: up to date; gets each revision as it is applied.
 * - `unsynced`: behind, and queued to catch up.
 * - `stalled`: behind, and its sink is not ready.
 * - `ended`: cancelled by its owner or by a compaction.
 */
export type WatcherState = 'synced' | 'unsynced' | 'stalled' | 'ended'

/** One watch. It holds a position but no events, and only the hub changes it. */
export class Watcher {
  readonly span: MvccKeySpan
  readonly startRevision: number
  readonly without: WatchFilters
  readonly sink: WatchBatchSink
  state: WatcherState
  /** The watcher has seen all its events below this revision; a synced one may have seen more. */
  next: number

  constructor(options: WatcherOptions, state: WatcherState, next: number) {
    this.span = options.span
    this.startRevision = options.startRevision
    this.without = options.without
    this.sink = options.sink
    this.state = state
    this.next = next
  }
}
