import { assert } from '../../../base/index.ts'
import type { OrderedKeyValueDb } from '../../../base/index.ts'
import type { HardState } from '../core/index.ts'
import { damagedLog } from './log-damage.ts'
import { HEAD_KEY, RECORD_RANGE, START_KEY, firstOfKey, isRecordKey } from './log-key.ts'
import { decodeHead, decodeStart } from './log-marks.ts'
import type { HardStateAndLogEnd, RaftLogPosition } from './log-marks.ts'
import { damageOf, formatFault, recordFault, skimRecord, termBeforeOf } from './packed-record.ts'
import { RecordIndex } from './record-index.ts'
import { TermIndex } from './term-index.ts'

/** What a log holds, checked. */
export interface RecoveredLog {
  /** The entry just before the first: all up to it are in the state. */
  readonly start: RaftLogPosition
  readonly hardState: HardState
  readonly lastIndex: number
  readonly terms: TermIndex
  readonly records: RecordIndex
  /** First indexes of records that are truncated away and not yet deleted. */
  readonly garbage: readonly number[]
  /** Describes damage in entries that the state covers. The log now starts after them. */
  readonly skipped: string | undefined
}

/**
 * Reads a whole log once: the checksums, that each record follows the one before it, that the log
 * begins and ends where it was written to. Throws a `damaged` DiskError that says what and where,
 * unless all that is lost is in the member's state, which holds everything up to `applied`.
 */
export async function recoverLog(
  store: OrderedKeyValueDb,
  path: string,
  applied: number,
): Promise<RecoveredLog> {
  const { hardState, end } = readHead(store, path)
  const scan = new LogRecoveryScan(path, readStart(store, path), applied)
  for await (const slice of store.scan(RECORD_RANGE)) {
    for (const [key, record] of slice) {
      if (!isRecordKey(key)) throw damagedLog(path, 'a key in its store is malformed')
      scan.take(firstOfKey(key), record)
    }
  }
  scan.finish(end)
  const { garbage, lastIndex, records, skipped, start, terms } = scan
  assert(hardState.commit <= lastIndex, 'what is committed is in the log')
  garbage.push(...records.cutThrough(start.index, lastIndex))
  terms.cutBefore(start.index + 1)
  return { start, hardState, lastIndex, terms, records, garbage, skipped }
}

/** Term, vote and commit index as last written; zeros in a new store. */
export function readHardState(store: OrderedKeyValueDb, path: string): HardState {
  return readHead(store, path).hardState
}

/** The entry before the first; zeros in a new store. */
export function readStart(store: OrderedKeyValueDb, path: string): RaftLogPosition {
  const bytes = store.get(START_KEY)
  if (bytes === undefined) return { index: 0, term: 0 }
  const start = decodeStart(bytes)
  if (start === undefined) throw damagedLog(path, 'its start marker has a bad checksum')
  return start
}

function readHead(store: OrderedKeyValueDb, path: string): HardStateAndLogEnd {
  const bytes = store.get(HEAD_KEY)
  if (bytes === undefined) {
    return { hardState: { term: 0, vote: 0n, commit: 0 }, end: { index: 0, term: 0 } }
  }
  const head = decodeHead(bytes)
  if (head === undefined) throw damagedLog(path, 'its hard state has a bad checksum')
  return head
}

/** Throws if a record is unreadable. */
export function checkRecord(
  path: string,
  first: number,
  record: Uint8Array | undefined,
): asserts record is Uint8Array {
  const fault = record === undefined ? 'it is gone' : recordFault(first, record)
  if (fault !== undefined) throw damagedLog(path, recordText(first, fault))
}

function recordText(first: number, fault: string): string {
  return `the record of index ${first} is unreadable (${fault})`
}

/** Puts a log together from its records, in their order. */
class LogRecoveryScan {
  readonly terms = new TermIndex()
  readonly records = new RecordIndex()
  readonly garbage: number[] = []
  start: RaftLogPosition
  /** The start's index while there are no records. */
  lastIndex: number
  skipped: string | undefined
  readonly #path: string
  readonly #applied: number
  /** What is wrong with the records since the last good one. */
  #damage: string | undefined

  constructor(path: string, start: RaftLogPosition, applied: number) {
    this.#path = path
    this.start = start
    this.lastIndex = start.index
    this.#applied = applied
  }

  take(first: number, record: Uint8Array): void {
    const { records, start, terms } = this
    const damage = damageOf(first, record)
    if (damage !== undefined) {
      this.#damage ??= recordText(first, damage)
      this.garbage.push(first)
      return
    }
    const fault = formatFault(record)
    if (fault !== undefined) throw damagedLog(this.#path, recordText(first, fault))
    if (first > this.lastIndex + 1) {
      this.#damage ??= `indexes ${this.lastIndex + 1} to ${first - 1} are missing`
    }
    if (this.#damage !== undefined) this.#startAnew(first, termBeforeOf(record), this.#damage)
    // The term before a partly truncated record is no longer known.
    const known = records.count > 0 || first > start.index
    const before = records.count > 0 ? terms.at(first - 1) : this.start.term
    if (known && before !== termBeforeOf(record)) {
      throw damagedLog(this.#path, `the record of index ${first} does not follow the one before it`)
    }
    if (first <= records.last) throw damagedLog(this.#path, 'its store is not in order')
    // A record that begins within the one before replaces the rest of it.
    terms.cutFrom(first)
    this.lastIndex = skimRecord(first, record, (index, term) => terms.add(index, term))
    records.add(first, record.length)
  }

  /** Throws unless the log ends where it was written to. */
  finish(end: RaftLogPosition): void {
    const { lastIndex, records, start, terms } = this
    if (this.#damage !== undefined) throw damagedLog(this.#path, this.#damage)
    const lastTerm = records.count === 0 ? start.term : terms.last
    if (lastIndex !== end.index || lastTerm !== end.term) {
      const ends = `it ends at index ${lastIndex} of term ${lastTerm}`
      const written = `was written up to index ${end.index} of term ${end.term}`
      throw damagedLog(this.#path, `${ends}, but ${written}`)
    }
    if (records.first <= start.index && terms.at(start.index) !== start.term) {
      const joint = `index ${start.index} of term ${start.term}`
      throw damagedLog(this.#path, `it does not join ${joint}`)
    }
  }

  /**
   * Treats the log as truncated before this record, if the state covers the lost entries. Unapplied
   * entries may have been acknowledged, so losing one is damage.
   */
  #startAnew(first: number, termBefore: number, damage: string): void {
    if (first - 1 > this.#applied) throw damagedLog(this.#path, damage)
    this.skipped ??= damage
    this.#damage = undefined
    this.garbage.push(...this.records.from(0))
    this.records.cutFrom(0)
    this.terms.cutFrom(0)
    this.start = { index: first - 1, term: termBefore }
    this.lastIndex = first - 1
  }
}
