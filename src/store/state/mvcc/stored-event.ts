import {
  EncodedMessage,
  EventType,
  type Encodable,
  type KeyValue,
} from '../../../proto/generated/messages.ts'
import type { MvccKeySpan } from './key-index/key-span.ts'
import type { HistoryPage } from './history/history-page.ts'
import { createsAt, keyAt } from './history/record.ts'
import { readKey, type MvccReadView } from './view.ts'

/** The estimated memory overhead of an event, beyond its record. */
const EVENT_COST_BYTES = 200

/**
 * One write of a committed revision, as watchers receive it. It only points to its record, because
 * copying the 100,000 events of a large revision would block the event loop.
 */
export class StoredEvent {
  readonly #store: MvccReadView
  readonly #page: HistoryPage
  readonly #at: number

  /** The event for record `at` of `page`. */
  constructor(store: MvccReadView, page: HistoryPage, at: number) {
    this.#store = store
    this.#page = page
    this.#at = at
  }

  /** A value of `EventType`. */
  get type(): number {
    return this.#page.deleteAt(this.#at) ? EventType.DELETE : EventType.PUT
  }

  /** The key as a latin1 string, read from the record on each access. */
  get key(): string {
    return keyAt(this.#page, this.#at)
  }

  get modRevision(): number {
    return this.#page.mainAt(this.#at)
  }

  /** The size of the record. */
  get bytes(): number {
    return this.#page.endAt(this.#at) - this.#page.startAt(this.#at)
  }

  /** The estimated memory that the event holds while it is queued for a watcher. */
  get cost(): number {
    return EVENT_COST_BYTES + this.bytes
  }

  /** The stored key-value of a put, or only the key and mod revision of a delete. */
  get kv(): EncodedMessage<KeyValue> | Encodable<KeyValue> {
    const { bytes } = this.#page
    const start = this.#page.startAt(this.#at)
    const end = this.#page.endAt(this.#at)
    if (this.type === EventType.PUT) return new EncodedMessage(bytes, start, end)
    return { key: bytes.subarray(start, end), modRevision: this.modRevision }
  }

  /**
   * Reads the key as it was just before this event's revision. Undefined for a create and, as in
   * etcd, when that revision has been compacted and is not pinned.
   */
  prevKv(): KeyValue | undefined {
    const { modRevision } = this
    const isCompacted = modRevision - 1 < this.#store.compactRevision
    if (isCompacted && modRevision - 1 < this.#store.keptRevision) return undefined
    if (createsAt(this.#page, this.#at)) return undefined
    return readKey(this.#store, this.key, modRevision - 1)
  }
}

/**
 * Called once for each committed revision, in order, before the write's reply is sent. The listener
 * reads the events from history. `span` is set, and covers their keys, when they are too many to
 * read at once.
 */
export type RevisionListener = (revision: number, span: MvccKeySpan | undefined) => void
