import { assert, FairQueue, REQUEST_COST, UNKNOWN_CLIENT } from '../../../../base/index.ts'
import type { MvccStore } from '../mvcc-store.ts'
import { readHistory } from '../history/history.ts'
import type { RevisionPin } from '../history/history-compactor.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { CatchUpRead } from './catch-up-read.ts'
import { WatchersByKeyIndex, type SpanWatcherGroup } from './interest.ts'
import { SharedHistory, type UndeliveredHistoryEvents } from './shared-history.ts'
import { WATCH_LIMITS, type WatchLimits } from './limits.ts'
import { Watcher, type WatchBatch, type WatcherOptions } from './watcher.ts'

const ONE_REVISION = { revisionsMax: 1, bytesMax: Infinity }

/** How many used turns may stay queued, beyond as many as there are unsynced watchers. */
const USED_TURNS_MAX = 1024

/** A watcher's place in the queue for catching up. It is used once `#unsynced` no longer has it. */
interface CatchUpTurn {
  readonly watcher: Watcher
  readonly cost: number
}

/** How the hub is driven. */
export interface WatchHubOptions {
  /** Called when `pump` has work again. It must not call `pump` synchronously. */
  readonly onWork: () => void
  readonly limits?: Partial<WatchLimits>
}

/** A read of history for a group of watchers, which may take several pumps. */
interface WatcherCatchUp {
  readonly reading: CatchUpRead
  readonly cohort: Map<Watcher, SpanWatcherGroup>
  readonly pin: RevisionPin
}

/** The watch hub's counts, for metrics. */
export interface WatchHubStats {
  readonly watchers: number
  /** Watchers that are behind (etcd's slow watchers). */
  readonly slowWatchers: number
  /** Events handed to watchers since the start. */
  readonly events: number
}

/**
 * Delivers events to watchers: every revision from their start on, in order, whole and once. Synced
 * watchers get a revision as it is applied. The others catch up from history in `pump`, without
 * slowing the synced ones. There clients take turns, however many watchers each has.
 */
export class WatchHub {
  readonly #onWork: () => void
  readonly #limits: WatchLimits
  #store: MvccStore
  #revision: number
  /** The synced watchers, as a set and indexed by span. */
  readonly #synced = new Set<Watcher>()
  #index = new WatchersByKeyIndex()
  /** In the order in which they fell behind. */
  readonly #unsynced = new Map<Watcher, CatchUpTurn>()
  readonly #turns = new FairQueue<CatchUpTurn>()
  #catchUp: WatcherCatchUp | undefined
  readonly #shared: SharedHistory
  #stalled = 0
  #workAnnounced = false
  /** Batches that may still go out while applying, before the next pump. */
  #liveBatches: number
  #fanOutBatches: number
  /** The revision of the last live batch. */
  #liveRevision = 0
  #batches = 0
  #events = 0

  /** `store` must be fully loaded. The hub becomes its listener. */
  constructor(store: MvccStore, options: WatchHubOptions) {
    this.#onWork = options.onWork
    this.#limits = { ...WATCH_LIMITS, ...options.limits }
    this.#liveBatches = this.#limits.liveBatches
    this.#fanOutBatches = this.#limits.fanOutBatches
    this.#shared = new SharedHistory(this.#limits.sharedBytes)
    this.#store = store
    this.#revision = this.#follow(store)
  }

  /** The newest revision delivered to synced watchers, which is the store's. */
  get revision(): number {
    return this.#revision
  }

  get stats(): WatchHubStats {
    const slowWatchers = this.#unsynced.size + this.#stalled
    return { watchers: this.#synced.size + slowWatchers, slowWatchers, events: this.#events }
  }

  /** Starts a watch. Nothing is delivered before this returns. */
  watch(options: WatcherOptions): Watcher {
    const { span, startRevision } = options
    assert(span.to === undefined || span.from < span.to, 'a watched span is not empty')
    assert(startRevision >= 0, 'a watch starts at a revision or at 0 for now')
    // As in etcd, a watcher with a future start is synced and gets nothing before that start.
    const synced = startRevision === 0 || startRevision > this.revision
    const next = startRevision === 0 ? this.revision + 1 : startRevision
    const watcher = new Watcher(options, 'ended', next)
    if (synced) this.#sync(watcher)
    else this.#queue(watcher)
    return watcher
  }

  /** Ends a watch: nothing is delivered from here on. Nothing happens when it has ended. */
  cancel(watcher: Watcher): void {
    this.#leave(watcher)
    this.#shared.leave(watcher)
    watcher.state = 'ended'
  }

  /** The watcher's sink is ready again: if it missed something meanwhile, it catches up. */
  resume(watcher: Watcher): void {
    if (watcher.state !== 'stalled') return
    this.#leave(watcher)
    this.#queue(watcher)
  }

  /** Whether the watcher has started and has received everything up to `revision`. */
  isCurrent(watcher: Watcher): boolean {
    const told = watcher.state === 'synced' && watcher.next <= this.revision + 1
    return told && watcher.startRevision <= this.revision
  }

  /**
   * Pins the events from `revision` on, and their previous values if those are still there. A
   * compaction could otherwise remove them from under a watcher that it does not cancel.
   */
  pinFrom(revision: number): RevisionPin {
    return this.#store.pin(Math.max(revision - 1, this.#store.keptRevision))
  }

  /**
   * Catches watchers up while `hasTime` allows, and always by at least one step. Returns true if
   * more work remains; call it again after yielding.
   */
  pump(hasTime: () => boolean): boolean {
    this.#liveBatches = this.#limits.liveBatches
    this.#fanOutBatches = this.#limits.fanOutBatches
    const batchesEnd = this.#batches + this.#limits.fanOutBatches
    const mayGoOn = (): boolean => this.#batches < batchesEnd && hasTime()
    let first = true
    for (;;) {
      const watcher = this.#nextToCatchUp()
      if (watcher === undefined) break
      if (!first && !mayGoOn()) return true
      first = false
      // A read in progress is pinned, so a compaction cancels none of its watchers.
      if (this.#catchUp === undefined && this.#settle(watcher)) continue
      const past = this.#catchUp === undefined ? this.#shared.of(watcher) : undefined
      if (past !== undefined) this.#tellPast(watcher, past)
      else this.#readOn(watcher, mayGoOn)
    }
    this.#endCatchUp()
    this.#workAnnounced = false
    return false
  }

  /**
   * Switches to a store with the same history and more, after a snapshot was installed. Each
   * watcher continues from its next revision, without duplicates or gaps, or is cancelled if the
   * new store has compacted it (etcd #9775, #15271).
   */
  rebind(store: MvccStore): void {
    const reached = this.revision
    const synced = [...this.#synced]
    this.#endCatchUp()
    this.#shared.clear()
    this.#synced.clear()
    this.#index = new WatchersByKeyIndex()
    this.#store = store
    this.#revision = this.#follow(store)
    for (const watcher of synced) {
      watcher.next = Math.max(watcher.next, reached + 1)
      if (watcher.next > this.revision) this.#sync(watcher)
      else this.#queue(watcher)
    }
  }

  #nextToCatchUp(): Watcher | undefined {
    const isUnused = (turn: CatchUpTurn): boolean => this.#unsynced.get(turn.watcher) === turn
    if (this.#turns.length > 2 * this.#unsynced.size + USED_TURNS_MAX) this.#turns.filter(isUnused)
    for (let turn = this.#turns.peek(); turn !== undefined; turn = this.#turns.peek()) {
      if (isUnused(turn)) return turn.watcher
      this.#turns.shift()
    }
    return undefined
  }

  #follow(store: MvccStore): number {
    store.listen((revision, span) => {
      if (store === this.#store) this.#applied(revision, span)
    })
    return store.revision
  }

  #applied(revision: number, longSpan: MvccKeySpan | undefined): void {
    const next = Math.max(this.#revision + 1, this.#store.compactRevision)
    assert(revision === next, 'revisions come without a gap')
    this.#revision = revision
    if (this.#synced.size === 0) return
    if (longSpan !== undefined) return this.#leaveBehind(revision, longSpan)
    const touched: SpanWatcherGroup[] = []
    const [written] = readHistory(this.#store, revision, ONE_REVISION).revisions
    for (const event of written?.events ?? []) {
      this.#index.visit(event.key, (interest) => {
        if (interest.empty) touched.push(interest)
        interest.push(event)
      })
    }
    for (const interest of touched) {
      this.#tell(interest, revision)
      interest.clear()
    }
  }

  /** Makes the watchers that a very long revision may match catch up from history, in slices. */
  #leaveBehind(revision: number, span: MvccKeySpan): void {
    for (const watcher of [...this.#synced]) {
      if (watcher.next > revision || !overlap(watcher.span, span)) continue
      this.#leave(watcher)
      watcher.next = revision
      this.#queue(watcher)
    }
  }

  /** Delivers the revision just applied to the interest's watchers. */
  #tell(interest: SpanWatcherGroup, revision: number): void {
    for (const watcher of interest.watchers) {
      if (watcher.next > revision) continue
      const batch = interest.batch(revision, watcher.without, revision)
      if (batch === undefined) continue
      if (watcher.sink.ready && this.#takeLiveBatch(revision)) {
        watcher.next = revision + 1
        this.#deliver(watcher, batch)
      } else {
        // The watcher keeps only its position; the events stay in history.
        this.#leave(watcher)
        watcher.next = revision
        if (watcher.sink.ready) this.#queue(watcher)
        else this.#stall(watcher)
      }
    }
  }

  #takeLiveBatch(revision: number): boolean {
    const isFanOut = revision === this.#liveRevision
    if (this.#liveBatches === 0 || (isFanOut && this.#fanOutBatches === 0)) return false
    this.#liveBatches -= 1
    if (isFanOut) this.#fanOutBatches -= 1
    this.#liveRevision = revision
    return true
  }

  /** Reassigns a watcher that is stalled, compacted or up to date. Returns whether it did. */
  #settle(watcher: Watcher): boolean {
    const { compactRevision } = this.#store
    if (!watcher.sink.ready) {
      this.#leave(watcher)
      this.#stall(watcher)
    } else if (watcher.next < compactRevision) {
      this.cancel(watcher)
      watcher.sink.compacted(compactRevision)
    } else if (watcher.next > this.revision) {
      this.#leave(watcher)
      this.#sync(watcher)
    } else {
      return false
    }
    return true
  }

  /** Begins a read of history for a watcher, and for all others whose next revision is near. */
  #begin(first: Watcher): WatcherCatchUp {
    const from = first.next
    const index = new WatchersByKeyIndex()
    const cohort = new Map(this.#cohort(first).map((watcher) => [watcher, index.add(watcher)]))
    const reading = new CatchUpRead(this.#store, index, from, this.#limits)
    return { reading, cohort, pin: this.pinFrom(from) }
  }

  #endCatchUp(): void {
    this.#catchUp?.pin.release()
    this.#catchUp = undefined
  }

  /**
   * Continues the current read, or begins one for `first`. All its watchers are served before the
   * next read begins, over several pumps if needed. Otherwise a read that fills a time slice would
   * serve one watcher and be repeated for each of the others.
   */
  #readOn(first: Watcher, mayGoOn: () => boolean): void {
    const { cohort, reading } = (this.#catchUp ??= this.#begin(first))
    if (!reading.step(mayGoOn)) return
    const { bytes, isLong, next } = reading
    const past = { bytes, cohort, next }
    let told = false
    for (const [watcher] of cohort) {
      if (told && !mayGoOn()) return
      if (watcher.state === 'ended' || watcher.next >= next) cohort.delete(watcher)
      else if (watcher.state === 'unsynced' && watcher.sink.ready) {
        told = true
        this.#tellPast(watcher, past)
      }
    }
    this.#endCatchUp()
    if (isLong && cohort.size > 0) this.#shared.add(past)
  }

  #tellPast(watcher: Watcher, { cohort, next }: UndeliveredHistoryEvents): void {
    const batch = cohort.get(watcher)?.batch(watcher.next, watcher.without, this.revision)
    cohort.delete(watcher)
    this.#shared.leave(watcher)
    this.#leave(watcher)
    watcher.next = next
    if (next > this.revision) this.#sync(watcher)
    else this.#queue(watcher)
    if (batch !== undefined) this.#deliver(watcher, batch)
  }

  #cohort(first: Watcher): readonly Watcher[] {
    const cohort = [first]
    const from = first.next
    const end = from + this.#limits.batchRevisions
    for (const watcher of this.#unsynced.keys()) {
      if (cohort.length >= this.#limits.cohortWatchers) break
      if (watcher.next < from || watcher.next >= end || !watcher.sink.ready) continue
      if (watcher !== first) cohort.push(watcher)
    }
    return cohort
  }

  #deliver(watcher: Watcher, batch: WatchBatch): void {
    this.#batches += 1
    this.#events += batch.events.length
    watcher.sink.deliver(batch)
  }

  #sync(watcher: Watcher): void {
    watcher.state = 'synced'
    this.#synced.add(watcher)
    this.#index.add(watcher)
  }

  #queue(watcher: Watcher): void {
    watcher.state = 'unsynced'
    const turn = { watcher, cost: REQUEST_COST }
    this.#unsynced.set(watcher, turn)
    this.#turns.push(watcher.sink.client ?? UNKNOWN_CLIENT, turn)
    if (this.#workAnnounced) return
    this.#workAnnounced = true
    this.#onWork()
  }

  #stall(watcher: Watcher): void {
    watcher.state = 'stalled'
    this.#stalled += 1
  }

  /** Takes a watcher out of the set of its state; the caller puts it elsewhere. */
  #leave(watcher: Watcher): void {
    if (watcher.state === 'synced') {
      this.#synced.delete(watcher)
      this.#index.delete(watcher)
    } else if (watcher.state === 'unsynced') {
      this.#unsynced.delete(watcher)
    } else if (watcher.state === 'stalled') {
      this.#stalled -= 1
    }
  }
}

function overlap(a: MvccKeySpan, b: MvccKeySpan): boolean {
  return (b.to === undefined || a.from < b.to) && (a.to === undefined || b.from < a.to)
}
