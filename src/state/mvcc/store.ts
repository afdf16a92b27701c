import { assert, bytesToLatin1, type Backend, type KeyRun } from '../../base/index.ts'
import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  Init,
  PutRequest,
  PutResponse,
  TxnRequest,
} from '../../proto/generated/messages.ts'
import { Compaction, MARK_PREFIX, type RevisionPin } from './history/compaction.ts'
import { CompactionHashes } from './history/compaction-hashes.ts'
import { HistoryHasher, type HistoryHash } from './history/history-hash.ts'
import { runDeleteRange } from './delete-range.ts'
import { MvccError } from './errors.ts'
import type { RevisionListener } from './event.ts'
import type { HistoryTrail } from './history/history-trail.ts'
import { DEAD_PREFIX } from './history/dead-marks.ts'
import { KeyTree } from './key-index/key-tree.ts'
import { KeyValueParts, NO_LEASE } from './history/key-value-bytes.ts'
import { NO_LEASES, type LeaseView } from './lease-view.ts'
import { OperationCounts } from './operation-counts.ts'
import { RECORD_PREFIX, type VisitWrite } from './history/page.ts'
import { Pages, PAGES_DEFAULTS, type PagesOptions, type PagesStats } from './history/pages.ts'
import type { PrefixUsage } from './key-index/prefix-usage.ts'
import { refusePut, runPut } from './put.ts'
import { runTxn, type TxnAnswer } from './txn.ts'
import type { View } from './view.ts'
import { RevisionWrite } from './write.ts'

/** How a store is kept. */
export interface StoreOptions extends PagesOptions {
  /** Of more deletes in one revision than these the index hears by and by (`hearSome`). */
  readonly deletesAtOnce: number
  /** What the keys with each of these cost is kept count of. */
  readonly prefixes: readonly string[]
}

const DEFAULTS: StoreOptions = { ...PAGES_DEFAULTS, deletesAtOnce: 1000, prefixes: [] }

/** A store on `backend`, empty until the records found there are fed to `restore`. */
export function createStore(backend: Backend, options?: Partial<StoreOptions>): Store {
  return new Store(backend, { ...DEFAULTS, ...options })
}

/**
 * The revisioned key space. Writes come from `apply/` alone, in log order; each is refused by a
 * thrown `MvccError` before it changes anything, or becomes one revision, or wrote nothing.
 */
export class Store implements View {
  /** Index and records; for this room only. */
  readonly keys: KeyTree
  readonly pages: Pages
  /** Of this process; they are no part of the state. */
  readonly counts = new OperationCounts()
  readonly #compaction: Compaction
  readonly #compactionHashes = new CompactionHashes()
  #revision = 1
  #lastSub = -1
  #restored = false
  /** Keys of which a write was restored that attached them to a lease, until that is learned. */
  readonly #everLeased = new Set<string>()
  #listener: RevisionListener | undefined

  constructor(backend: Backend, options: StoreOptions) {
    this.keys = new KeyTree(options.deletesAtOnce, options.prefixes)
    this.pages = new Pages(backend, options)
    this.#compaction = new Compaction(backend, this.keys, this.pages, this.counts)
  }

  /** The newest revision; 1 on an empty store. */
  get revision(): number {
    return this.#revision
  }

  /** Reads below it are refused, at it they are not. -1: nothing was ever compacted. */
  get compactRevision(): number {
    return this.#compaction.revision
  }

  get keptRevision(): number {
    return this.#compaction.keptRevision
  }

  /** Where it stood when it was restored from a backup; 0 when it never was. */
  get restoredRevision(): number {
    return this.#compaction.restoredRevision
  }

  /** Whether nothing below `compactRevision` is left to remove. */
  get compactFinished(): boolean {
    return this.#compaction.finished
  }

  /** Records written since it was made. */
  get recordsWritten(): number {
    return this.pages.written
  }

  /** The sum of all that was ever written. */
  get trail(): HistoryTrail {
    return this.pages.trail
  }

  /** What there is of history, the open page included. */
  historyStats(): PagesStats {
    return this.pages.stats()
  }

  /** Keys that exist now. */
  get keyCount(): number {
    return this.keys.liveCount
  }

  /** What the keys that exist now cost by the rules of the quota. */
  get liveBytes(): number {
    return this.keys.liveBytes
  }

  /** The same for the keys with each of the options' prefixes, in their order. */
  get prefixUsages(): readonly PrefixUsage[] {
    return this.keys.prefixUsages
  }

  /** Of all history that is kept: what a compaction can make less, and the quota is about. */
  get historyBytes(): number {
    return this.pages.bytes
  }

  /** Sets the one listener to committed revisions: the watch hub. */
  listen(listener: RevisionListener): void {
    assert(this.#listener === undefined, 'the store has one listener')
    this.#listener = listener
  }

  /**
   * Takes what this room has on the disk, at start. It comes in byte order of its keys: the marks
   * of compaction, those of dead records, then the pages of history. Throws `damaged` for what
   * cannot be one, and for a hole in the history that can still be read.
   */
  restore(recordKey: Uint8Array, value: Uint8Array): void {
    assert(!this.#restored, 'records come before the first write')
    if (recordKey[0] === MARK_PREFIX) return this.#compaction.restore(recordKey, value)
    if (recordKey[0] === DEAD_PREFIX) return this.pages.restoreMarks(recordKey, value)
    if (recordKey[0] !== RECORD_PREFIX) throw new MvccError('damaged', 'prefix of a key')
    this.pages.restore(recordKey, value, this.#restoreRecord)
  }

  /**
   * All records are in. A compaction that was cut off is due again (`compactStep`). Throws
   * `damaged` when the newest revisions are missing: a compaction keeps what its own revision
   * wrote, even deletes, so the store never falls back (as etcd did, #17780).
   */
  finishRestore(): void {
    this.keys.finishRestore()
    // A backup may end with a revision whose records it did not have.
    this.#revision = Math.max(this.#revision, this.restoredRevision)
    if (this.#revision < this.compactRevision) {
      throw new MvccError('damaged', `the records of revision ${this.compactRevision} are missing`)
    }
    this.#restored = true
  }

  /**
   * Visits every attachment of a key to a lease, with the revision that made it, for the lessor to
   * learn after a restore.
   */
  leasedKeys(visit: (lease: bigint, key: string, revision: number) => void): void {
    for (const key of this.#everLeased) {
      const index = this.keys.get(key)
      if (index !== undefined && index.lease !== NO_LEASE) visit(index.lease, key, index.main)
    }
    this.#everLeased.clear()
  }

  /** Throws `leaseNotFound`, or `keyNotFound` when the old value or lease is to be kept. */
  put(request: PutRequest, leases: LeaseView): Init<PutResponse> {
    const write = new RevisionWrite(this, leases)
    refusePut(write, request)
    const reply = runPut(write, request)
    this.#commit(write)
    return reply
  }

  /** Deletes a range. Never refuses; uses no revision when there is no key. */
  deleteRange(request: DeleteRangeRequest, leases: LeaseView): Init<DeleteRangeResponse> {
    const write = new RevisionWrite(this, leases)
    const reply = runDeleteRange(write, request)
    this.#commit(write)
    return reply
  }

  /**
   * Runs a transaction, checked by `checkTxn` before. Throws what a taken branch runs into:
   * `leaseNotFound`, `keyNotFound`, `futureRevision`, `compacted`.
   */
  txn(request: TxnRequest, leases: LeaseView): TxnAnswer {
    const write = new RevisionWrite(this, leases)
    const reply = runTxn(write, request)
    this.#commit(write)
    return reply
  }

  /**
   * Deletes what was attached to a lease that has ended, as one revision; `keys` are those, which
   * exist, in byte order. Answers how many there were.
   */
  deleteLeased(keys: KeyRun): number {
    const write = new RevisionWrite(this, NO_LEASES)
    write.delete(keys)
    this.counts.deletes += keys.length
    this.#commit(write)
    return write.count
  }

  /**
   * Forgets history below `revision`, for readers at once; `compactStep` then frees the space.
   * Throws `compacted` or `futureRevision`.
   */
  compact(revision: number): void {
    // As in etcd, a compaction that overtakes another is not hashed, so hashing cannot starve it.
    const isReadable = revision > Math.max(this.compactRevision, 0) && revision <= this.#revision
    const hasher =
      isReadable && this.compactFinished ? new HistoryHasher(this, revision) : undefined
    this.#compaction.schedule(revision, this.#revision)
    this.#compactionHashes.begin(hasher)
  }

  /** The hash of history just before a recent compaction at `revision`, if there was one. */
  compactionHash(revision: number): HistoryHash | undefined {
    return this.#compactionHashes.at(revision)
  }

  /** Keeps what is needed to read at `revision`, which can be read now, until it is released. */
  pin(revision: number): RevisionPin {
    return this.#compaction.pin(revision)
  }

  /** How many revisions are pinned now. */
  get pins(): number {
    return this.#compaction.pins
  }

  /** Whether a pinned revision keeps `compactStep` from going on. */
  get compactHeld(): boolean {
    return this.#compaction.held
  }

  /** Whether `compactStep` is at the key index, and not yet at history. */
  get compactingIndex(): boolean {
    return this.#compaction.forgetting
  }

  /**
   * Has the index hear of `keysMax` more keys that a revision with many deletes has deleted.
   * Answers are the same before and after; it is to be called again, soon, until it answers true.
   */
  hearSome(keysMax: number): boolean {
    return this.keys.hearSome(keysMax)
  }

  /**
   * Removes some of what is compacted: looks at keys and removes records, about `workMax` of both
   * together. Answers true when all is done.
   */
  compactStep(workMax: number): boolean {
    return (
      this.hearSome(workMax) &&
      this.#compactionHashes.step(workMax) &&
      this.#compaction.step(workMax)
    )
  }

  readonly #restoreRecord: VisitWrite = (main, sub, isDelete, bytes, start, end) => {
    if (main > this.compactRevision) this.#checkFollows(main, sub)
    this.#revision = main
    this.#lastSub = sub
    if (isDelete) return this.keys.restoreTombstone(bytes, [start, end], main, sub)
    parts.read(bytes, start, end)
    const { keyEnd, keyStart, lease, modRevision } = parts
    if (modRevision !== main) throw new MvccError('damaged', 'revision of a record')
    this.keys.restorePut(bytes, parts, sub)
    if (lease !== NO_LEASE) this.#everLeased.add(bytesToLatin1(bytes, keyStart, keyEnd))
  }

  #checkFollows(main: number, sub: number): void {
    const newest = Math.max(this.#revision, this.compactRevision)
    const follows =
      main === this.#revision ? sub === this.#lastSub + 1 : main === newest + 1 && sub === 0
    if (!follows) throw new MvccError('damaged', `the record before ${main}/${sub} is missing`)
  }

  #commit(write: RevisionWrite): void {
    write.countPiece()
    if (write.count === 0) return
    this.#restored = true
    this.#revision = write.revision
    this.#listener?.(write.revision, write.longSpan)
  }
}

const parts = new KeyValueParts()
