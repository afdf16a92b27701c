import { assert } from '../../../../base/index.ts'
import type { IndexedKeyVersion } from './key-version.ts'
import { NO_LEASE } from '../history/key-value-bytes.ts'
import type { OlderWrites } from './older-writes.ts'

export const PIECE_RECORDS = 4096
/** The size of a record, in 8-byte words. */
const RECORD_NUMBERS = 6
/** Field offsets: the first four in 8-byte words, the others in 4-byte words. */
const MAIN = 0
const CREATE_REVISION = 1
const VERSION = 2
const LEASE = 3
const SUB = 8
const VALUE_BYTES = 9
const OLDER = 10
const OLDER_LIST = 11

type IndexedPutMetadata = Omit<IndexedKeyVersion, 'modRevision'>

/** A block of key records: one buffer, viewed as three number types. */
export class KeyIndexRecordBlock {
  readonly numbers = new Float64Array(PIECE_RECORDS * RECORD_NUMBERS)
  readonly halves = new Uint32Array(this.numbers.buffer)
  readonly ids = new BigInt64Array(this.numbers.buffer)
  /** All writes but the newest, for all records. */
  readonly older: OlderWrites
  /** The number of records in use. */
  count = 0

  constructor(older: OlderWrites) {
    this.older = older
  }

  /** Whether the newest write of a record is a put. */
  isLive(record: number): boolean {
    return (this.numbers[record * RECORD_NUMBERS + VERSION] as number) > 0
  }

  /** Sets the metadata of the newest write; zeros for a delete. */
  describe(record: number, put: IndexedPutMetadata | undefined, valueBytes: number): void {
    const at = record * RECORD_NUMBERS
    this.numbers[at + CREATE_REVISION] = put?.createRevision ?? 0
    this.numbers[at + VERSION] = put?.version ?? 0
    this.halves[2 * at + VALUE_BYTES] = valueBytes
    this.ids[at + LEASE] = put?.lease ?? NO_LEASE
  }

  /** Sets the history position of the newest write. */
  place(record: number, main: number, sub: number): void {
    const at = record * RECORD_NUMBERS
    this.numbers[at + MAIN] = main
    this.halves[2 * at + SUB] = sub
  }

  clear(record: number): void {
    const half = 2 * record * RECORD_NUMBERS
    const count = this.halves[half + OLDER] as number
    const list = this.halves[half + OLDER_LIST]
    this.older.forget(list as number, count, count)
    this.numbers.fill(0, record * RECORD_NUMBERS, (record + 1) * RECORD_NUMBERS)
  }
}

/**
 * The history positions of one key's writes, numbered from 0 (oldest) to `newest`, and the metadata
 * of the newest write. It is a view of a record of {@link KeyRecords}, valid while the key
 * is in the index.
 */
export class KeyIndex {
  readonly #piece: KeyIndexRecordBlock
  readonly #record: number
  /** The offset of the record. */
  readonly #at: number

  constructor(piece: KeyIndexRecordBlock, record: number) {
    this.#piece = piece
    this.#record = record
    this.#at = record * RECORD_NUMBERS
  }

  /** 0 until there is a write. */
  get main(): number {
    return this.#piece.numbers[this.#at + MAIN] as number
  }

  get sub(): number {
    return this.#piece.halves[2 * this.#at + SUB] as number
  }

  /** 0 when the newest write is a delete. */
  get createRevision(): number {
    return this.#piece.numbers[this.#at + CREATE_REVISION] as number
  }

  /** Puts since the key was created; 0 when the newest write is a delete. */
  get version(): number {
    return this.#piece.numbers[this.#at + VERSION] as number
  }

  get valueBytes(): number {
    return this.#piece.halves[2 * this.#at + VALUE_BYTES] as number
  }

  get lease(): bigint {
    return this.#piece.ids[this.#at + LEASE] as bigint
  }

  get live(): boolean {
    return this.version > 0
  }

  /** The place of the newest write. */
  get newest(): number {
    return this.#piece.halves[2 * this.#at + OLDER] as number
  }

  /** A put becomes the newest write. */
  put(sub: number, kv: IndexedKeyVersion, valueBytes: number): void {
    this.#advance(kv.modRevision, sub)
    this.#piece.describe(this.#record, kv, valueBytes)
  }

  /** A delete becomes the newest write. */
  tombstone(main: number, sub: number): void {
    this.#advance(main, sub)
    this.#piece.describe(this.#record, undefined, 0)
  }

  /** The place of the last write at or before `revision`; -1 when there is none. */
  find(revision: number): number {
    if (this.main <= revision) return this.newest
    let low = 0
    let high = this.newest
    if (high === 0) return -1
    const { older } = this.#piece
    const list = this.#olderList
    while (low < high) {
      const middle = (low + high) >>> 1
      if (older.mainAt(list, middle) <= revision) low = middle + 1
      else high = middle
    }
    return low - 1
  }

  /** The place of exactly that write; -1 if it is unknown or compacted. */
  placeOf(main: number, sub: number): number {
    for (let place = this.find(main); place >= 0 && this.mainAt(place) === main; place--) {
      if (this.subAt(place) === sub) return place
    }
    return -1
  }

  mainAt(place: number): number {
    if (place === this.newest) return this.main
    return this.#piece.older.mainAt(this.#listWith(place), place)
  }

  subAt(place: number): number {
    if (place === this.newest) return this.sub
    return this.#piece.older.restAt(this.#listWith(place), place) >>> 1
  }

  liveAt(place: number): boolean {
    if (place === this.newest) return this.live
    return (this.#piece.older.restAt(this.#listWith(place), place) & 1) === 0
  }

  /**
   * The place of the first write that a compaction at `revision` keeps; `newest + 1` when it keeps
   * none. It keeps what is needed to read at `revision` and after, and all that was written at
   * `revision` itself, deletes too, for watches that start there (etcd since 3.5.16).
   */
  firstKept(revision: number): number {
    let place = this.find(revision)
    if (place < 0) return 0
    if (this.mainAt(place) < revision) return this.liveAt(place) ? place : place + 1
    while (place > 0 && this.mainAt(place - 1) === revision) place -= 1
    return place
  }

  /** Drops the writes before `place`, which must not be above `newest`. */
  forgetBefore(place: number): void {
    assert(place <= this.newest, 'the newest write is forgotten with its key')
    const { halves, older } = this.#piece
    halves[2 * this.#at + OLDER_LIST] = older.forget(this.#olderList, this.newest, place)
    halves[2 * this.#at + OLDER] = this.newest - place
  }

  /** The list of older writes. Checks `place`, because other keys' writes follow in memory. */
  #listWith(place: number): number {
    assert(place >= 0 && place < this.newest, 'a place is in the history of its key')
    return this.#olderList
  }

  get #olderList(): number {
    return this.#piece.halves[2 * this.#at + OLDER_LIST] as number
  }

  #advance(main: number, sub: number): void {
    const { main: before, sub: subBefore } = this
    const later = main > before || (main === before && sub > subBefore)
    assert(later, 'writes of a key come in the order of history')
    const { halves, older } = this.#piece
    if (before > 0) {
      const { newest } = this
      const rest = subBefore * 2 + (this.live ? 0 : 1)
      halves[2 * this.#at + OLDER_LIST] = older.append(this.#olderList, newest, before, rest)
      halves[2 * this.#at + OLDER] = newest + 1
    }
    this.#piece.place(this.#record, main, sub)
  }
}
