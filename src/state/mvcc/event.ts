import {
  EncodedMessage,
  EventType,
  type Encodable,
  type KeyValue,
} from '../../proto/generated/messages.ts'
import type { KeySpan } from './key-index/key-span.ts'
import type { Page } from './history/page.ts'
import { createsAt, keyAt } from './history/record.ts'
import { readKey, type View } from './view.ts'

/** What an event is taken to cost beside its key and record. */
const EVENT_COST_BYTES = 200

/**
 * One write of a committed revision, as watchers are told of it. It only says where the record is:
 * a revision may have a hundred thousand of them, and moving so much aside holds up everybody.
 */
export class StoredEvent {
  readonly #store: View
  readonly #page: Page
  readonly #at: number

  /** The write that is the record `at` of `page`. */
  constructor(store: View, page: Page, at: number) {
    this.#store = store
    this.#page = page
    this.#at = at
  }

  /** A value of `EventType`. */
  get type(): number {
    return this.#page.deleteAt(this.#at) ? EventType.DELETE : EventType.PUT
  }

  /** The key as the index has it (`bytesToLatin1`); read from the record each time. */
  get key(): string {
    return keyAt(this.#page, this.#at)
  }

  get modRevision(): number {
    return this.#page.mainAt(this.#at)
  }

  /** Of its record. */
  get bytes(): number {
    return this.#page.endAt(this.#at) - this.#page.startAt(this.#at)
  }

  /** Bytes that it is taken to hold on its way to a watcher. */
  get cost(): number {
    return EVENT_COST_BYTES + this.bytes
  }

  /** The whole key-value after a put, as it is stored; only key and mod revision of a delete. */
  get kv(): EncodedMessage<KeyValue> | Encodable<KeyValue> {
    const { bytes } = this.#page
    const start = this.#page.startAt(this.#at)
    const end = this.#page.endAt(this.#at)
    if (this.type === EventType.PUT) return new EncodedMessage(bytes, start, end)
    return { key: bytes.subarray(start, end), modRevision: this.modRevision }
  }

  /**
   * The key just before this event's revision, read when asked. Undefined for a create, and when
   * that revision is compacted by now (etcd) and not pinned.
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
 * Told of each committed revision, once and in order, before the write's reply goes out. Its events
 * are in history, for who wants them; where they are so many that this is no time to read them,
 * their keys lie in `span`.
 */
export type RevisionListener = (revision: number, span: KeySpan | undefined) => void
