import { EventType } from '../../../../proto/generated/messages.ts'
import type { StoredEvent } from '../stored-event.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { SpanTree } from './span-tree.ts'
import type { WatchBatch, Watcher, WatchFilters } from './watcher.ts'

/** The watchers of one span, and the events pending for them. */
export class SpanWatcherGroup {
  readonly span: MvccKeySpan
  readonly watchers = new Set<Watcher>()
  #events: StoredEvent[] = []
  readonly #batches = new Map<number, WatchBatch | undefined>()

  constructor(span: MvccKeySpan) {
    this.span = span
  }

  get empty(): boolean {
    return this.#events.length === 0
  }

  push(event: StoredEvent): void {
    this.#events.push(event)
  }

  /**
   * The batch for a watcher that has seen everything below `next`. Watchers with the same arguments
   * share it. Undefined if it would be empty.
   */
  batch(next: number, without: WatchFilters, revision: number): WatchBatch | undefined {
    const name = next * 4 + (without.puts ? 2 : 0) + (without.deletes ? 1 : 0)
    const known = this.#batches.get(name)
    if (known === undefined && this.#batches.has(name)) return undefined
    if (known?.revision === revision) return known
    const events = known?.events ?? this.#wanted(next, without)
    const batch = events.length > 0 ? { revision, events } : undefined
    this.#batches.set(name, batch)
    return batch
  }

  /** Drops the pending events after their delivery. */
  clear(): void {
    this.#events = []
    this.#batches.clear()
  }

  #wanted(next: number, without: WatchFilters): readonly StoredEvent[] {
    return this.#events.filter(
      ({ type, modRevision }) =>
        modRevision >= next && !(type === EventType.PUT ? without.puts : without.deletes),
    )
  }
}

/** Watchers by what they watch: a map for single keys, a tree for ranges. */
export class WatchersByKeyIndex {
  readonly #keys = new Map<string, SpanWatcherGroup>()
  readonly #spans = new SpanTree<SpanWatcherGroup>()

  add(watcher: Watcher): SpanWatcherGroup {
    const { span } = watcher
    const single = isSingle(span)
    let interest = single ? this.#keys.get(span.from) : this.#spans.get(span)
    if (interest === undefined) {
      interest = new SpanWatcherGroup(span)
      if (single) this.#keys.set(span.from, interest)
      else this.#spans.add(span, interest)
    }
    interest.watchers.add(watcher)
    return interest
  }

  delete(watcher: Watcher): void {
    const { span } = watcher
    const single = isSingle(span)
    const interest = single ? this.#keys.get(span.from) : this.#spans.get(span)
    if (interest === undefined || !interest.watchers.delete(watcher)) return
    if (interest.watchers.size > 0) return
    if (single) this.#keys.delete(span.from)
    else this.#spans.delete(span)
  }

  /** Calls `visit` for each interest that has the key in it. */
  visit(key: string, visit: (interest: SpanWatcherGroup) => void): void {
    const single = this.#keys.get(key)
    if (single !== undefined) visit(single)
    this.#spans.visit(key, visit)
  }
}

/** Whether a span is a single key: `to` is `from` followed by a zero byte. */
function isSingle({ from, to }: MvccKeySpan): boolean {
  return to !== undefined && to.length === from.length + 1 && to === `${from}\0`
}
