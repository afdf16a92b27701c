import { EventType, type Event, type WatchResponse } from '../proto/index.ts'
import { KeyValue, previousOf } from './key-value.ts'
import type { WatchReader } from './watch-reader.ts'

/** One change of one key. */
export interface WatchEvent {
  readonly type: 'put' | 'delete'
  /** The key after the change. For a delete, only `key` and `modRevision` are set. */
  readonly kv: KeyValue
  /** The key before the change, if that was requested and is not compacted. */
  readonly previous: KeyValue | undefined
}

/** All of a watch's events of one revision, in the order they were written. */
export interface RevisionBatch {
  readonly type: 'events'
  readonly revision: number
  readonly events: readonly WatchEvent[]
}

/** The events of one revision, or a notice that all events up to `revision` have been delivered. */
export type WatchMessage = RevisionBatch | { readonly type: 'progress'; readonly revision: number }

/**
 * Groups the events of a watch by revision and drops those that a reopened stream repeats. A
 * revision is complete only with its last response, because members may send it in fragments.
 */
export class RevisionBatcher implements WatchReader<WatchMessage> {
  readonly fragments = true
  next: number
  #held: { readonly revision: number; readonly events: WatchEvent[] } | undefined

  constructor(startRevision: number) {
    this.next = startRevision
  }

  read(response: WatchResponse): readonly WatchMessage[] {
    if (response.events.length > 0 || response.fragment) return this.take(response)
    const revision = response.header?.revision ?? 0
    this.reached(revision)
    return [{ type: 'progress', revision }]
  }

  canceled(): readonly WatchMessage[] {
    return []
  }

  restart(): void {
    this.#held = undefined
  }

  /** Records that every event up to `revision` has been delivered. */
  reached(revision: number): void {
    if (this.#held === undefined) this.next = Math.max(this.next, revision + 1)
  }

  /** The revisions that `response` completes, in order. */
  take(response: WatchResponse): RevisionBatch[] {
    const whole: RevisionBatch[] = []
    for (const event of response.events) {
      const revision = event.kv?.modRevision ?? 0
      if (revision < this.next) continue
      if (this.#held?.revision !== revision) {
        this.#release(whole)
        this.#held = { revision, events: [] }
      }
      this.#held.events.push(readEvent(event))
    }
    if (!response.fragment) this.#release(whole)
    return whole
  }

  #release(whole: RevisionBatch[]): void {
    if (this.#held === undefined) return
    whole.push({ type: 'events', ...this.#held })
    this.next = this.#held.revision + 1
    this.#held = undefined
  }
}

const NO_KV = {
  key: new Uint8Array(0),
  value: new Uint8Array(0),
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0n,
}

function readEvent(event: Event): WatchEvent {
  const type = event.type === EventType.DELETE ? 'delete' : 'put'
  return { type, kv: new KeyValue(event.kv ?? NO_KV), previous: previousOf(event.prevKv) }
}
