import {
  bytesToLatin1,
  concatBytes,
  equalBytes,
  latin1ToBytes,
  type StateMachineBackend,
} from '../../../../base/index.ts'
import { MvccError } from '../errors.ts'
import type { KeyTree } from '../key-index/key-tree.ts'
import type { OperationCounts } from '../operation-counts.ts'
import type { HistoryPage, HistoryPosition } from './history-page.ts'
import type { HistoryPages } from './history-pages.ts'
import { keyAt } from './record.ts'

/** The first byte of the backend keys of the compaction and restore marks. */
export const MARK_PREFIX = 0x4b

const SCHEDULED = markKey('scheduledCompact')
const FINISHED = markKey('finishedCompact')
const RESTORED = markKey('restored')

/** Keeps a revision readable until it is released, even if it is compacted meanwhile. */
export interface RevisionPin {
  readonly revision: number
  /** True until the pin is released. */
  readonly held: boolean
  /** Is called when a compaction begins to wait for this pin. */
  onBlocks?: () => void
  release(): void
}

/**
 * Compaction of the history. It takes effect when it is scheduled, so every member rejects the same
 * reads. Space is freed later, in steps: first the key index drops the compacted writes, then pages
 * with many dead records are rewritten. Start and end are both stored, so a restart resumes an
 * interrupted compaction.
 */
export class HistoryCompactor {
  readonly #backend: StateMachineBackend
  readonly #keys: KeyTree
  readonly #pages: HistoryPages
  readonly #counts: OperationCounts
  #scheduled = -1
  #finished = -1
  #restored = 0
  /** The next key to compact; undefined once the index is done. */
  #nextKey: string | undefined = ''
  #nextPage: HistoryPosition = START
  /** The revisions that multi-step reads have pinned. */
  readonly #pins = new Set<RevisionPin>()

  constructor(
    backend: StateMachineBackend,
    keys: KeyTree,
    pages: HistoryPages,
    counts: OperationCounts,
  ) {
    this.#backend = backend
    this.#keys = keys
    this.#pages = pages
    this.#counts = counts
  }

  /** Reads below this are refused. -1: nothing was ever compacted. */
  get revision(): number {
    return this.#scheduled
  }

  /** The oldest revision that is still complete. A pin can hold it below `revision`. */
  get keptRevision(): number {
    let kept = this.#scheduled
    for (const { revision } of this.#pins) kept = Math.min(kept, revision)
    return kept
  }

  /** The revision at which the store was restored from a backup; 0 if it never was. */
  get restoredRevision(): number {
    return this.#restored
  }

  /** Whether the scheduled compaction has nothing left to do. */
  get finished(): boolean {
    return this.#finished === this.#scheduled
  }

  /** Whether the compaction is still working on the key index, before the pages. */
  get forgetting(): boolean {
    return !this.finished && this.#nextKey !== undefined
  }

  /** Keeps `revision` readable until the pin is released. It must not be below `keptRevision`. */
  pin(revision: number): RevisionPin {
    const pins = this.#pins
    const pin: RevisionPin = {
      revision,
      get held() {
        return pins.has(pin)
      },
      release: () => pins.delete(pin),
    }
    pins.add(pin)
    return pin
  }

  /** The number of pins held. */
  get pins(): number {
    return this.#pins.size
  }

  /** Whether a pin blocks the scheduled compaction. */
  get held(): boolean {
    return this.keptRevision < this.#scheduled
  }

  /** Loads one stored mark. Throws `damaged` for an invalid one. */
  restore(key: Uint8Array, value: Uint8Array): void {
    const revision = parseMark(value)
    if (equalBytes(key, SCHEDULED)) this.#scheduled = revision
    else if (equalBytes(key, FINISHED)) this.#finished = revision
    else if (equalBytes(key, RESTORED)) this.#restored = revision
    else throw new MvccError('damaged', 'name of a mark')
  }

  /**
   * Makes `revision` the oldest readable one. Throws `compacted` if it is not above the last
   * compaction, and `futureRevision` if it is above `current`.
   */
  schedule(revision: number, current: number): void {
    if (revision <= this.#scheduled) throw new MvccError('compacted')
    if (revision > current) throw new MvccError('futureRevision')
    this.#scheduled = revision
    // This compaction takes over the remaining work of an unfinished one.
    this.#begin()
    this.#backend.put(SCHEDULED, latin1ToBytes(String(revision)))
    for (const pin of this.#pins) if (pin.revision < revision) pin.onBlocks?.()
  }

  /**
   * Takes over the compaction of a store whose writes were just copied, from after revision `after`
   * up to `current`. Until the copy has reached `revision`, there is nothing to remove yet.
   */
  copy(revision: number, after: number, current: number): void {
    const reached = Math.min(revision, current)
    if (reached <= Math.max(this.#scheduled, 0)) return
    this.schedule(reached, current)
    const mark = latin1ToBytes(String(reached))
    if (after < revision) {
      this.#restored = reached
      this.#backend.put(RESTORED, mark)
    }
    if (reached === revision) return
    this.#finished = reached
    this.#backend.put(FINISHED, mark)
  }

  /**
   * Processes about `workMax` keys and records, or nothing while a pin blocks it. Returns true when
   * the compaction is finished.
   */
  step(workMax: number): boolean {
    if (this.finished) return true
    if (this.held) return false
    const left = this.#nextKey === undefined ? workMax : this.#forgetSome(workMax)
    if (this.#nextKey !== undefined) return false
    const lives = (page: HistoryPage, at: number): boolean => this.#lives(page, at)
    const next = this.#pages.tidy(this.#nextPage, this.#scheduled, left, lives)
    if (next !== undefined) {
      this.#nextPage = next
      return false
    }
    this.#finished = this.#scheduled
    this.#begin()
    this.#backend.put(FINISHED, latin1ToBytes(String(this.#finished)))
    return true
  }

  #begin(): void {
    this.#nextKey = ''
    this.#nextPage = START
  }

  /** Returns the unused part of `workMax`. */
  #forgetSome(workMax: number): number {
    let work = workMax
    let next: string | undefined
    const gone: string[] = []
    this.#keys.visitAll({ from: this.#nextKey ?? '', to: undefined }, (index, keys, place) => {
      if (work <= 0) {
        next = keys.at(place)
        return false
      }
      const kept = index.firstKept(this.#scheduled)
      // Remove at least one write, so that every step makes progress.
      const removed = Math.min(kept, Math.max(work - 1, 1))
      for (let write = 0; write < removed; write++) {
        this.#pages.drop(index.mainAt(write), index.subAt(write))
      }
      this.#counts.compacted += removed
      work -= 1 + removed
      if (removed > index.newest) gone.push(keys.at(place))
      else index.forgetBefore(removed)
      if (removed < kept) next = keys.at(place)
      return removed === kept
    })
    for (const key of gone) this.#keys.forget(key)
    this.#nextKey = next
    return Math.max(work, 1)
  }

  /** Whether the index still refers to the record. */
  #lives(page: HistoryPage, at: number): boolean {
    const main = page.mainAt(at)
    const sub = page.subAt(at)
    const index = this.#keys.get(keyAt(page, at))
    const place = index?.placeOf(main, sub) ?? -1
    return place >= 0
  }
}

/** The newest and the oldest readable revision of an imported history. */
export interface HistoryRevisionBounds {
  readonly revision: number
  /** -1: nothing was ever compacted. */
  readonly compactRevision: number
}

/** Marks a backend as restored from a backup. The backup's compaction will run again. */
export function markRestored(backend: StateMachineBackend, ends: HistoryRevisionBounds): void {
  backend.put(RESTORED, latin1ToBytes(String(ends.revision)))
  if (ends.compactRevision < 0) return
  backend.put(SCHEDULED, latin1ToBytes(String(ends.compactRevision)))
}

/** A position before every write. */
const START: HistoryPosition = { main: 0, sub: 0 }

function markKey(name: string): Uint8Array {
  return concatBytes([Uint8Array.of(MARK_PREFIX), latin1ToBytes(name)])
}

function parseMark(value: Uint8Array): number {
  const text = bytesToLatin1(value)
  const revision = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(revision)) {
    throw new MvccError('damaged', 'revision of a mark')
  }
  return revision
}
