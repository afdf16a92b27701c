import { backoffMs, errorText, nap, showId, unlessAborted } from '../../base/index.ts'
import { TimeSliceScheduler, type Clock, type DiskStoreReadView } from '../../base/index.ts'
import { assert, loadRange, type Log } from '../../base/index.ts'
import type { Member } from '../../member/index.ts'
import type { ChainPosition } from '../../proto/index.ts'
import { readStateMeta, readStateMoment, STATE_META_KEYS } from '../../state/apply/index.ts'
import { ownerOf } from '../owner.ts'
import type { ChangeArchiveCalls } from './archive.ts'
import type { ChainTail } from './chain-file.ts'
import { HistoryHold } from './history-hold.ts'
import { readBatch, revisionTimeOf, type UnsavedChanges } from './read-batch.ts'

/** How long a compaction waits for changes that cannot be saved, beyond one interval. */
const HOLD_MS = 60_000
const RETRY = { firstMs: 250, maxMs: 5000 }
/** Checkpoints of leases make no file by themselves, unless there are this many. */
const CHECKPOINTS_MAX = 10_000

/** What a saver works with. */
export interface ChangeSaverParts {
  readonly member: Pick<
    Member,
    'identity' | 'journal' | 'linearizable' | 'move' | 'store' | 'storeIdentity' | 'time'
  >
  readonly archive: ChangeArchiveCalls
  readonly intervalMs: number
  readonly clock: Clock
  readonly log: Log
  /** `needsSnapshot` has become true. */
  readonly onBroken: () => void
}

/** Saves a member's changes while it leads, as the chain of the newest snapshot. */
export class ChangeSaver {
  /** The attempts that have failed since this member started. */
  failures = 0
  /** Whether the last attempt has failed. */
  isFailing = false
  /** When the last attempt began that succeeded, by the monotonic clock. */
  caughtUpAt = 0
  /** Whether no chain can be continued. */
  needsSnapshot = false
  readonly #parts: ChangeSaverParts
  readonly #turns: TimeSliceScheduler
  /** The chain that is being continued. */
  #tail: ChainTail | undefined
  readonly #hold: HistoryHold
  /** The chain of a snapshot that has just been completed. */
  #next: { readonly tail: ChainTail; readonly hold: HistoryHold } | undefined
  /** The latest state that is known to be saved, in any chain. */
  #saved: ChainPosition | undefined
  #isFinishing = false
  /** Whether a compaction waits for the next save. */
  #isHurried = false
  #wake: () => void = () => {}

  constructor(parts: ChangeSaverParts) {
    this.#parts = parts
    this.#turns = new TimeSliceScheduler(parts.clock)
    this.#hold = new HistoryHold(parts.clock, () => this.#hurry())
    parts.member.journal.keep()
  }

  /** The snapshot whose chain has the latest changes, and which must not expire yet. */
  get snapshot(): string | undefined {
    return this.#tail?.snapshot
  }

  /** The latest revision that is saved; undefined if this member does not know it. */
  get savedRevision(): number | undefined {
    return this.#saved?.revision
  }

  /** The time of the oldest unsaved change; Infinity if there is none, and undefined if unknown. */
  unsavedSince(): number | undefined {
    const saved = this.#saved
    if (saved === undefined) return undefined
    const { journal, store } = this.#parts.member
    const records = journal.after(saved.index)
    if (records === undefined) return saved.time
    const record = records.find(({ isCheckpoint }) => !isCheckpoint)
    const write = store.revision > saved.revision && revisionTimeOf(store, saved.revision + 1)
    const first = Math.min(record?.time ?? Infinity, write === false ? Infinity : write)
    return first === 0 ? saved.time : first
  }

  /** Saves changes until the signal aborts, or until it has saved all after `finish`. */
  async lead(signal: AbortSignal): Promise<void> {
    const { clock, intervalMs, log, member } = this.#parts
    this.#holdFrom(member.store.keptRevision)
    this.caughtUpAt = clock.now()
    for (let failures = 0; !signal.aborted;) {
      const isLast = this.#isFinishing
      const began = clock.now()
      this.#isHurried = false
      try {
        // A place that hangs must not keep this member from leading again.
        await unlessAborted(this.#saveAll(isLast, signal), signal)
        if (failures > 0) log.info('changes are saved again')
        failures = 0
        this.caughtUpAt = began
      } catch (error) {
        if (signal.aborted) break
        this.failures += 1
        if (++failures === 1)
          log.error('cannot save changes; retrying', { error: errorText(error) })
      }
      this.isFailing = failures > 0
      if (isLast) break
      const isDue =
        this.#isFinishing || (failures === 0 && (this.#next !== undefined || this.#isHurried))
      const pauseMs = failures > 0 ? backoffMs(RETRY, failures) : began + intervalMs - clock.now()
      if (!isDue) await nap(clock, Math.max(pauseMs, 0), signal, (wake) => (this.#wake = wake))
    }
    this.#forget()
  }

  /** Makes `lead` save what is left, and return. */
  finish(): void {
    this.#isFinishing = true
    this.#wake()
  }

  /**
   * Runs `write`, which saves the pinned state as this snapshot, and then moves to that snapshot's
   * chain. The present chain goes on meanwhile, so a slow snapshot delays no change.
   */
  async aroundSnapshot<Result>(
    snapshot: string,
    pinned: DiskStoreReadView,
    write: () => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    const { archive, clock, intervalMs, member } = this.#parts
    const hold = new HistoryHold(clock)
    // No compaction may pass the state's revision while that is read.
    hold.moveTo(member.store, member.store.keptRevision)
    try {
      const get = await loadRange(pinned, STATE_META_KEYS)
      const moment = readStateMoment(get)
      assert(moment !== undefined, 'a leader has applied the first entry of its term')
      const { revision, changedIndex: index } = moment
      const revisionTime = revisionTimeOf(member.store, revision)
      const start = { revision, revisionTime, index, time: moment.time || member.time() }
      hold.moveTo(member.store, revision)
      const origin = { snapshot, start, appliedIndex: readStateMeta(get).index }
      const tail = await unlessAborted(archive.begin(origin), signal)
      const result = await write()
      signal.throwIfAborted()
      hold.releaseAfter(intervalMs + HOLD_MS)
      this.#next?.hold.release()
      this.#next = { tail, hold }
      this.needsSnapshot = false
      this.#wake()
      return result
    } catch (error) {
      hold.release()
      throw error
    }
  }

  #hurry(): void {
    this.#isHurried = true
    if (!this.isFailing) this.#wake()
  }

  async #saveAll(isLast: boolean, signal: AbortSignal): Promise<void> {
    // The history of another etcd arrives with holes.
    if (this.#parts.member.move.isUnderWay) return
    const isUnknown = this.#tail === undefined && this.#next === undefined && !this.needsSnapshot
    if (isUnknown) await this.#findTail(signal)
    const next = this.#next
    // The old chain must reach the new snapshot, so that no time lies between the two.
    await this.#extend(isLast || next !== undefined, signal, next?.tail.position.revision)
    if (next === undefined || next !== this.#next) return
    this.#next = undefined
    this.#moveTo(next.tail)
    next.hold.release()
    await this.#extend(isLast, signal)
  }

  async #findTail(signal: AbortSignal): Promise<void> {
    const { archive, clock, member } = this.#parts
    await member.linearizable()
    const now = { ...ownerOf(member), time: clock.wallTime(), revision: member.store.revision }
    const tail = await archive.findTail(now)
    // The former leader may have applied more than this member had.
    await member.linearizable()
    signal.throwIfAborted()
    if (tail === undefined) return this.#giveUp('there is no snapshot with changes to continue')
    const { revision, revisionTime } = tail.position
    const { store } = member
    if (revision < store.keptRevision) return this.#giveUp('unsaved changes were compacted')
    if (revision > store.revision || revisionTimeOf(store, revision) !== revisionTime) {
      return this.#giveUp("the saved changes are not from this store's history")
    }
    this.#moveTo(tail)
  }

  /**
   * Saves files until the chain has caught up with the store, or has passed the revision `until`.
   */
  async #extend(withCheckpoints: boolean, signal: AbortSignal, until = Infinity): Promise<void> {
    const { archive, clock, member } = this.#parts
    for (let tail = this.#tail; tail !== undefined; tail = this.#tail) {
      const unsaved = this.#unsavedAfter(tail.position)
      if (unsaved === undefined) return
      const { store, from, records } = unsaved
      const isDue = withCheckpoints || records.length >= CHECKPOINTS_MAX
      const hasRecords = records.some(({ isCheckpoint }) => isDue || !isCheckpoint)
      if (store.revision === from.revision && !hasRecords) return this.#holdFrom(from.revision)
      const pin = store.pin(from.revision)
      const { batch, to, hasMore } = await readBatch(unsaved, { clock, turns: this.#turns }, () => {
        signal.throwIfAborted()
        if (member.store !== store) throw new Error("the member's state was replaced")
      }).finally(() => pin.release())
      const attempt = `${showId(member.identity.id)}-${clock.wallTime()}`
      const appended = await archive.append({ tail, to, batch, attempt })
      signal.throwIfAborted()
      if (appended === undefined) return this.#giveUp(`the snapshot ${tail.snapshot} is gone`)
      this.#moveTo(appended)
      // Behind a slow place there is always more, and a new snapshot has made it needless.
      if (!hasMore || to.revision > until || (until === Infinity && this.#next)) return
    }
  }

  #unsavedAfter(from: ChainPosition): UnsavedChanges | undefined {
    const { journal, store } = this.#parts.member
    const records = journal.after(from.index)
    if (from.revision < store.keptRevision) this.#giveUp('unsaved changes were compacted')
    else if (records === undefined) this.#giveUp('unsaved changes of leases or users are not known')
    else return { store, from, records }
    return undefined
  }

  #moveTo(tail: ChainTail): void {
    const { position } = tail
    this.#tail = tail
    if (position.revision >= (this.#saved?.revision ?? 0)) this.#saved = position
    this.#holdFrom(position.revision)
  }

  #holdFrom(revision: number): void {
    this.#hold.moveTo(this.#parts.member.store, revision)
    this.#hold.releaseAfter(this.#parts.intervalMs + HOLD_MS)
  }

  #giveUp(reason: string): void {
    this.#tail = undefined
    this.#hold.release()
    if (this.#next !== undefined) return
    this.needsSnapshot = true
    this.#parts.log.info('saving changes needs a new snapshot', { reason })
    this.#parts.onBroken()
  }

  #forget(): void {
    this.#hold.release()
    this.#next?.hold.release()
    this.#tail = this.#next = this.#saved = undefined
    this.needsSnapshot = this.isFailing = false
  }
}
