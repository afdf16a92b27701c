import {
  assert,
  bytesToLatin1,
  type StateMachineBackend,
  type KeyRun,
} from '../../../base/index.ts'
import type {
  CopiedHistory,
  DeleteRangeRequest,
  DeleteRangeResponse,
  Init,
  PutRequest,
  PutResponse,
  TxnRequest,
} from '../../../proto/generated/messages.ts'
import { HistoryCompactor, MARK_PREFIX, type RevisionPin } from './history/history-compactor.ts'
import { CompactionHashes } from './history/compaction-hashes.ts'
import { HistoryHasher, type HistoryHash } from './history/history-hasher.ts'
import { continues, copyWrite } from './copied-history.ts'
import { runDeleteRange } from './delete-range.ts'
import { MvccError } from './errors.ts'
import type { RevisionListener } from './stored-event.ts'
import type { HistoryTrail } from './history/history-trail.ts'
import { DEAD_PREFIX } from './history/dead-marks.ts'
import { KeyTree } from './key-index/key-tree.ts'
import { EncodedKeyValueLayout, NO_LEASE } from './history/key-value-bytes.ts'
import { NO_LEASES, type LeaseKeyAttacher } from './lease-view.ts'
import { OperationCounts } from './operation-counts.ts'
import { RECORD_PREFIX, type HistoryWriteVisitor } from './history/history-page.ts'
import {
  HistoryPages,
  PAGES_DEFAULTS,
  type HistoryPagesOptions,
  type HistoryPagesStats,
} from './history/history-pages.ts'
import type { PrefixUsage } from './key-index/prefix-quota-usage-tracker.ts'
import { refusePut, runPut } from './put.ts'
import { RevisionStamps } from './stamps/revision-stamps.ts'
import { stampPageNumber } from './stamps/stamp-page.ts'
import { runTxn, TXN_KEYS_MAX, wideKeysMax, type TxnAnswer } from './txn.ts'
import type { MvccReadView } from './view.ts'
import { WriteTxn } from './write-txn.ts'

/** Options of a store. */
export interface MvccStoreOptions extends HistoryPagesOptions {
  /** A revision with more deletes than this is applied to the index lazily (`applyLateDeletes`). */
  readonly deletesAtOnce: number
  /** The key prefixes whose quota cost is tracked. */
  readonly prefixes: readonly string[]
  /** See {@link TXN_KEYS_MAX}. It decides outcomes, so all members must have the same. */
  readonly txnKeysMax: number
  /** Decides only how fast the keys are loaded. It should be one that no client can guess. */
  readonly hashSeed: number
}

const DEFAULTS: MvccStoreOptions = {
  ...PAGES_DEFAULTS,
  deletesAtOnce: 1000,
  prefixes: [],
  txnKeysMax: TXN_KEYS_MAX,
  hashSeed: 0,
}

/** A store on `backend`, empty until the records found there are fed to `restore`. */
export function createStore(
  backend: StateMachineBackend,
  options?: Partial<MvccStoreOptions>,
): MvccStore {
  return new MvccStore(backend, { ...DEFAULTS, ...options })
}

/**
 * The revisioned key space. Only `apply/` writes to it, in log order. A write throws `MvccError`
 * before it changes anything, becomes one revision, or has no effect.
 */
export class MvccStore implements MvccReadView {
  /** The index and the records; for use inside `mvcc/` only. */
  readonly keys: KeyTree
  readonly pages: HistoryPages
  /** `apply/` adds to these, because only it knows an entry's time and user. */
  readonly stamps: RevisionStamps
  /** Counters of this process, not replicated state. */
  readonly counts = new OperationCounts()
  readonly #compaction: HistoryCompactor
  readonly #compactionHashes = new CompactionHashes()
  readonly #txnKeysMax: number
  #revision = 1
  #lastSub = -1
  #restored = false
  /** Keys with a loaded put that had a lease; kept until `leasedKeys` runs. */
  readonly #everLeased = new Set<string>()
  #listener: RevisionListener | undefined

  constructor(backend: StateMachineBackend, options: MvccStoreOptions) {
    this.keys = new KeyTree(options.deletesAtOnce, options.prefixes, options.hashSeed)
    this.#txnKeysMax = options.txnKeysMax
    this.pages = new HistoryPages(backend, options)
    this.stamps = new RevisionStamps(backend)
    this.#compaction = new HistoryCompactor(backend, this.keys, this.pages, this.counts)
  }

  /** The newest revision; 1 on an empty store. */
  get revision(): number {
    return this.#revision
  }

  /** The oldest readable revision. -1: nothing was ever compacted. */
  get compactRevision(): number {
    return this.#compaction.revision
  }

  get keptRevision(): number {
    return this.#compaction.keptRevision
  }

  /** The revision at which the store was restored from a backup; 0 if it never was. */
  get restoredRevision(): number {
    return this.#compaction.restoredRevision
  }

  /** Whether nothing below `compactRevision` is left to remove. */
  get compactFinished(): boolean {
    return this.#compaction.finished
  }

  /** Records written since the store was opened. */
  get recordsWritten(): number {
    return this.pages.written
  }

  /** The running checksum of all writes. */
  get trail(): HistoryTrail {
    return this.pages.trail
  }

  /** Statistics of the history, including the open page. */
  historyStats(): HistoryPagesStats {
    return this.pages.stats()
  }

  /** Keys that exist now. */
  get keyCount(): number {
    return this.keys.liveCount
  }

  /** The quota cost of the live keys. */
  get liveBytes(): number {
    return this.keys.liveBytes
  }

  /** The quota cost under each of the options' prefixes, in their order. */
  get prefixUsages(): readonly PrefixUsage[] {
    return this.keys.prefixUsages
  }

  /** The size of the stored history. The quota limits it, and compaction reduces it. */
  get historyBytes(): number {
    return this.pages.bytes
  }

  /** Sets the one listener to committed revisions: the watch hub. */
  listen(listener: RevisionListener): void {
    assert(this.#listener === undefined, 'the store has one listener')
    this.#listener = listener
  }

  /**
   * Loads a stored record at startup. Records come in key order: compaction marks, stamps, dead
   * marks, then pages. Throws `damaged` for an invalid record or a gap in the readable history.
   */
  restore(recordKey: Uint8Array, value: Uint8Array): void {
    assert(!this.#restored, 'records come before the first write')
    if (recordKey[0] === MARK_PREFIX) return this.#compaction.restore(recordKey, value)
    const stampPage = stampPageNumber(recordKey)
    if (stampPage !== undefined) return this.stamps.restore(stampPage, value)
    if (recordKey[0] === DEAD_PREFIX) return this.pages.restoreMarks(recordKey, value)
    if (recordKey[0] !== RECORD_PREFIX) throw new MvccError('damaged', 'prefix of a key')
    this.pages.restore(recordKey, value, this.#restoreRecord)
  }

  /** The long part of `finishRestore`, for a caller that does other work between the steps. */
  restoreSteps(): Iterator<void> {
    return this.keys.restoreSteps()
  }

  /**
   * Completes loading. An interrupted compaction resumes with `compactStep`. Throws `damaged` if
   * the newest revisions are missing: a compaction keeps the writes of its own revision, even
   * deletes, so the revision never goes back (etcd #17780).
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
   * Visits each key that is attached to a lease, with the revision of its put. The lessor uses it
   * once, after loading.
   */
  leasedKeys(visit: (lease: bigint, key: string, revision: number) => void): void {
    for (const key of this.#everLeased) {
      const index = this.keys.get(key)
      if (index !== undefined && index.lease !== NO_LEASE) visit(index.lease, key, index.main)
    }
    this.#everLeased.clear()
  }

  /** Whether a revision that is not compacted has put or deleted the key. */
  hasWritten(key: string, revision: number): boolean {
    const index = this.keys.get(key)
    const place = index?.find(revision) ?? -1
    return place >= 0 && index?.mainAt(place) === revision
  }

  /** Throws `leaseNotFound`, or `keyNotFound` when the old value or lease is to be kept. */
  put(request: PutRequest, leases: LeaseKeyAttacher): Init<PutResponse> {
    const write = new WriteTxn(this, leases)
    refusePut(write, request)
    const reply = runPut(write, request)
    this.#commit(write)
    return reply
  }

  /** Deletes a range. Never refuses; uses no revision when there is no key. */
  deleteRange(request: DeleteRangeRequest, leases: LeaseKeyAttacher): Init<DeleteRangeResponse> {
    const write = new WriteTxn(this, leases)
    const reply = runDeleteRange(write, request)
    this.#commit(write)
    return reply
  }

  /**
   * Runs a transaction that passed `checkTxn`. A taken branch may throw `leaseNotFound`,
   * `keyNotFound`, `futureRevision` or `compacted`.
   */
  txn(request: TxnRequest, leases: LeaseKeyAttacher, isWide = false): TxnAnswer {
    const write = new WriteTxn(this, leases)
    const reply = runTxn(write, request, isWide ? wideKeysMax(this) : this.#txnKeysMax)
    this.#commit(write)
    return reply
  }

  /**
   * Deletes the keys of a revoked lease in one revision. `keys` must be live and in byte order.
   * Returns their number.
   */
  deleteLeased(keys: KeyRun): number {
    const write = new WriteTxn(this, NO_LEASES)
    write.delete(keys)
    this.counts.deletes += keys.length
    this.#commit(write)
    return write.count
  }

  /**
   * Adds another store's next revisions as they are, and takes over its compaction. Returns false,
   * and changes nothing, unless they continue this store's history.
   */
  copy(history: CopiedHistory, leases: Pick<LeaseKeyAttacher, 'attach' | 'detach'>): boolean {
    const after = this.#revision
    if (!continues(after, history)) return false
    this.#restored = true
    for (const { sub, kv } of history.writes) {
      if (kv !== undefined && kv.key.length > 0) copyWrite(this, leases, sub, kv)
    }
    this.#revision = history.writes.at(-1)?.kv?.modRevision ?? after
    this.#compaction.copy(history.compactRevision, after, this.#revision)
    for (let next = Math.max(after + 1, this.compactRevision); next <= this.#revision; next++) {
      this.#listener?.(next, undefined)
    }
    return true
  }

  /**
   * Compacts history below `revision`. Readers see it at once, and `compactStep` frees the space.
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

  /** Keeps `revision`, which must be readable now, readable until the pin is released. */
  pin(revision: number): RevisionPin {
    return this.#compaction.pin(revision)
  }

  /** How many revisions are pinned now. */
  get pins(): number {
    return this.#compaction.pins
  }

  /** Whether a pin blocks `compactStep`. */
  get compactHeld(): boolean {
    return this.#compaction.held
  }

  /** Whether `compactStep` has yet to finish the key index. */
  get compactingIndex(): boolean {
    return this.#compaction.forgetting
  }

  /**
   * Applies up to `keysMax` pending deletes of a large revision to the index. Reads give the same
   * results before and after. Call it again soon, until it returns true.
   */
  applyLateDeletes(keysMax: number): boolean {
    return this.keys.applyLateDeletes(keysMax)
  }

  /**
   * Does one step of a compaction, about `workMax` keys and records for each of its phases. Returns
   * true when the compaction is finished.
   */
  compactStep(workMax: number): boolean {
    return (
      this.applyLateDeletes(workMax) &&
      this.#compactionHashes.step(workMax) &&
      this.stamps.dropBefore(this.keptRevision, workMax) &&
      this.#compaction.step(workMax)
    )
  }

  readonly #restoreRecord: HistoryWriteVisitor = (main, sub, isDelete, bytes, start, end) => {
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

  #commit(write: WriteTxn): void {
    write.countPiece()
    if (write.count === 0) return
    this.#restored = true
    this.#revision = write.revision
    this.#listener?.(write.revision, write.longSpan)
  }
}

const parts = new EncodedKeyValueLayout()
