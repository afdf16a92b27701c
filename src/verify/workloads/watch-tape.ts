import type { HistoryEvent, KeySpan, WatchDelivery, WatchRecord } from '../judge/index.ts'

/** What a watch is asked for. `startRevision` 0 is from now on. */
export interface WatchWish {
  readonly name: string
  readonly span: KeySpan
  readonly startRevision: number
  readonly previousAsked: boolean
  /** Events to leave out. */
  readonly without?: HistoryEvent['type']
}

/** All that one watch told, as it told it. */
export class WatchTape {
  readonly wish: WatchWish
  /** The first revision that the watch promised; 0 until it has started. */
  startRevision: number
  /** Why it ended, when it ended by itself. */
  error: string | undefined
  /** The compaction that it fell behind, which ends a watch rightly. */
  compactedAt: number | undefined
  /** It has told of everything up to here. */
  passed = 0
  readonly #deliveries: WatchDelivery[] = []

  readonly #now: (() => number) | undefined

  /** With `now` it keeps when it heard of what, too. */
  constructor(wish: WatchWish, now?: () => number) {
    this.wish = wish
    this.startRevision = wish.startRevision
    this.#now = now
  }

  /** Where a new stream goes on; 0 for now, where none has started yet. */
  get next(): number {
    return this.startRevision === 0 ? 0 : Math.max(this.passed + 1, this.startRevision)
  }

  /** Whether a compaction has ended it. */
  get outrun(): boolean {
    return this.compactedAt !== undefined
  }

  add(delivery: WatchDelivery): void {
    this.#deliveries.push(this.#now === undefined ? delivery : { ...delivery, atMs: this.#now() })
    const last = delivery.type === 'progress' ? delivery.revision : delivery.events.at(-1)?.revision
    this.passed = Math.max(this.passed, last ?? 0)
  }

  /** The record of a watch that owes everything up to `endRevision`. */
  record(endRevision: number): WatchRecord {
    const { compactedAt, startRevision } = this
    // One that never started has promised nothing.
    const promised = startRevision === 0 ? 0 : endRevision
    const owed = this.outrun ? Math.min(promised, this.passed) : promised
    const deliveries = this.#deliveries
    return { ...this.wish, startRevision, endRevision: owed, compactedAt, deliveries }
  }
}
