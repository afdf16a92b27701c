import { backoffMs, errorText, nap, showId, unlessAborted } from '../../../base/index.ts'
import { TimeSlicer, type Clock, type DiskStoreReadView } from '../../../base/index.ts'
import { assert, loadRange, type Log } from '../../../base/index.ts'
import type { RunningMember } from '../../member/index.ts'
import type { ChainPosition } from '../../../proto/index.ts'
import { readStateMeta, readStateMoment, STATE_META_KEYS } from '../../state/apply/index.ts'
import { ownerOf } from '../../snapshot/owner.ts'
import type { ChangeArchiveCalls } from './change-archive.ts'
import type { ChainTail } from './chain-file.ts'
import { HistoryHold } from './history-hold.ts'
import { askProgress, serveProgress } from './leader-progress.ts'
import { comparePositions, type NamedPosition } from './position.ts'
import { readBatch, revisionTimeOf, type UnsavedChanges } from './read-batch.ts'

/** How long a compaction waits for changes that cannot be saved, beyond one interval. */
const HOLD_MS = 60_000
const RETRY = { firstMs: 250, maxMs: 5000 }
/** Checkpoints of leases make no file by themselves, unless there are this many. */
const CHECKPOINTS_MAX = 10_000
/** How often a follower asks the leader what is saved, and how often while a compaction waits. */
const ASK_MS = 1000
const HURRIED_ASK_MS = 100
/** While each interval adds a file, the head is written only this often: requests cost money. */
const HEAD_MS = 10_000

/** What a saver works with. */
export interface ChangeSaverParts {
  readonly member: RunningMember
  readonly archive: ChangeArchiveCalls
  readonly intervalMs: number
  /** What `close` returned when this member last stopped. */
  readonly saved?: NamedPosition | undefined
  readonly clock: Clock
  readonly log: Log
  /** `needsSnapshot` has become true. */
  readonly onBroken: () => void
}

/**
 * Saves a member's changes while it leads, as the chain of the newest snapshot. While it follows,
 * it keeps the history that the leader has not saved, since it may lead next.
 */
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
  readonly #turns: TimeSlicer
  /** The chain that is being continued. */
  #tail: ChainTail | undefined
  readonly #hold: HistoryHold
  /** The chain of a snapshot that has just been completed. */
  #next: { readonly tail: ChainTail; readonly hold: HistoryHold } | undefined
  /** Of the snapshot that is being written, or else of the last one. */
  #snapshotHold: HistoryHold | undefined
  /** The latest state that is known to be saved, in any chain and by any leader. */
  #saved: NamedPosition | undefined
  /** The tail that the head names, and when the next busy interval may write another. */
  #head: { readonly tail: ChainTail; readonly restsUntil: number } | undefined
  #isFinishing = false
  /** Whether a compaction waits for the next save. */
  #isHurried = false
  #wake: () => void = () => {}

  constructor(parts: ChangeSaverParts) {
    this.#parts = parts
    this.#saved = parts.saved
    this.#turns = new TimeSlicer(parts.clock)
    this.#hold = new HistoryHold(parts.clock, () => this.#hurry())
    parts.member.journal.keep()
    this.#advanceHold()
    serveProgress(parts.member, () => ({ saved: this.#saved, heldRevision: this.#heldRevision() }))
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
    const { clock, intervalMs, log } = this.#parts
    this.#advanceHold()
    this.caughtUpAt = clock.now()
    for (let failures = 0; !signal.aborted;) {
      const isLast = this.#isFinishing
      const began = clock.now()
      this.#isHurried = false
      try {
        // A place that hangs must not keep this member from leading again.
        const before = this.#tail
        await unlessAborted(this.#saveAll(isLast, signal), signal)
        await unlessAborted(this.#writeHead(this.#tail !== before && !isLast), signal)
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

  /** Keeps up with the leader's saving until the signal aborts, or until `finish`. */
  async follow(signal: AbortSignal): Promise<void> {
    const { clock, member } = this.#parts
    while (!signal.aborted && !this.#isFinishing) {
      const progress = await unlessAborted(askProgress(member), signal).catch(() => undefined)
      if (progress !== undefined) this.#saved = progress.saved
      this.#advanceHold(progress?.heldRevision)
      const pauseMs = this.#heldRevision() < member.store.compactRevision ? HURRIED_ASK_MS : ASK_MS
      await nap(clock, pauseMs, signal, (wake) => (this.#wake = wake))
    }
  }

  /** Call it once `lead` and `follow` have returned. Returns what is known to be saved. */
  close(): NamedPosition | undefined {
    const saved = this.#saved
    this.#hold.release()
    this.#saved = undefined
    return saved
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
    const hold = (this.#snapshotHold = new HistoryHold(clock))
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
    this.#saved = tail?.position
    if (tail === undefined) return this.#giveUp('there is no snapshot with changes to continue')
    const { revision, revisionTime } = tail.position
    const { store } = member
    if (revision < store.keptRevision) return this.#giveUp('unsaved changes were compacted')
    if (revision > store.revision || revisionTimeOf(store, revision) !== revisionTime) {
      this.#saved = undefined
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
      if (appended === undefined) {
        this.#saved = undefined
        return this.#giveUp(`the snapshot ${tail.snapshot} is gone`)
      }
      this.#moveTo(appended)
      // Behind a slow place there is always more, and a new snapshot has made it needless.
      if (!hasMore || to.revision > until || (until === Infinity && this.#next)) return
    }
  }

  /** The changes are saved without it, so a place that refuses to replace a file is no failure. */
  async #writeHead(isBusy: boolean): Promise<void> {
    const { archive, clock, log } = this.#parts
    const tail = this.#tail
    if (tail === undefined || (isBusy && clock.now() < (this.#head?.restsUntil ?? 0))) return
    const isNew = tail !== this.#head?.tail
    this.#head = { tail, restsUntil: isBusy ? clock.now() + HEAD_MS : 0 }
    if (!isNew) return
    const { revision, index, time } = tail.position
    await archive.writeHead({ snapshot: tail.snapshot, revision, index, time }).catch((error) => {
      log.debug('cannot record how far the changes reach', { error: errorText(error) })
    })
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
    if (comparePositions(position, this.#saved ?? position) >= 0) this.#saved = position
    this.#holdFrom(position.revision)
  }

  /** The next leader may continue the chain of a snapshot that is still being written. */
  #heldRevision(): number {
    const { store } = this.#parts.member
    const holds = [this.#hold, this.#next?.hold, this.#snapshotHold]
    return Math.min(...holds.map((hold) => hold?.revisionIn(store) ?? store.revision))
  }

  /** While a compaction waits, only progress renews the time limit, and a new leader does not. */
  #advanceHold(revision = -Infinity): void {
    const { store } = this.#parts.member
    const held = this.#hold.revisionIn(store)
    if (held !== undefined && revision <= held && held < store.compactRevision) return
    this.#holdFrom(Math.max(revision, held ?? store.keptRevision))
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
    const held = this.#heldRevision()
    const own = this.#hold.revisionIn(this.#parts.member.store)
    if (own !== undefined && held < own) this.#holdFrom(held)
    this.#next?.hold.release()
    this.#tail = this.#next = this.#head = undefined
    this.needsSnapshot = this.isFailing = false
  }
}
