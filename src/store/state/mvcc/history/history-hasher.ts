import {
  crc32c,
  latin1ToBytes,
  varintBytes,
  writeUint32,
  writeVarint,
} from '../../../../base/index.ts'
import { workOfPage, type HistoryPage, type HistoryPosition } from './history-page.ts'
import { findKeys } from '../range/range.ts'
import { keyAt } from './record.ts'
import { readRevision, type MvccReadView } from '../view.ts'

/**
 * A hash of history. Members with the same history and the same two revisions get the same hash.
 */
export interface HistoryHash {
  readonly hash: number
  /** The last revision that was hashed. */
  readonly revision: number
  /** Up to this revision only readable records are hashed. -1: nothing was ever compacted. */
  readonly compactRevision: number
}

/** The name of the bucket that etcd keeps history in; its hash begins with it. */
const BUCKET = latin1ToBytes('key')
/** etcd's bucket key: main, `_`, sub, and a final `t` for a delete. */
const DELETE_PLACE = latin1ToBytes('\0\0\0\0\0\0\0\0_\0\0\0\0\0\0\0\0t')
const TWO_POW_32 = 0x1_0000_0000
/** The tag of the key in `mvccpb.KeyValue`, the only field that etcd stores for a delete. */
const KEY_TAG = 0x0a

/**
 * Computes etcd's history hash one page at a time: CRC-32C over each record's position and bytes.
 * `compactRevision` must stay pinned until it is done.
 */
export class HistoryHasher {
  readonly revision: number
  readonly compactRevision: number
  readonly #view: MvccReadView
  /** A compacted record is hashed only if a read at this revision needs it. */
  readonly #keptAt: number
  readonly #deletePlace = DELETE_PLACE.slice()
  readonly #putPlace = this.#deletePlace.subarray(0, -1)
  #next: HistoryPosition = { main: 0, sub: 0 }
  #hash = crc32c(BUCKET)
  #workDone = 0

  /** A `revision` of 0 is the newest. Throws `futureRevision` or `compacted`. */
  constructor(view: MvccReadView, revision: number) {
    this.#view = view
    this.revision = readRevision(view, revision)
    this.compactRevision = view.compactRevision
    const everything = { from: '', to: undefined }
    // If no key exists, etcd hashes every record that the compaction kept.
    const left = findKeys(view, everything, this.revision, 1, false).length > 0
    this.#keptAt = left ? this.revision : this.compactRevision
  }

  /** Hashes the next page. Returns whether more remain. */
  step(): boolean {
    const { pages } = this.#view
    const page = pages.passedPage(this.#next)
    if (page === undefined) return false
    this.#workDone += workOfPage(page)
    for (let at = page.find(this.#next.main, this.#next.sub); at < page.count; at++) {
      if (page.mainAt(at) > this.revision) return false
      if (page.mainAt(at) > this.compactRevision || this.#isKept(page, at)) this.#add(page, at)
    }
    const next = pages.placeAfter(page)
    if (next === undefined || next.main > this.revision) return false
    this.#next = next
    return true
  }

  /** The work done so far; see {@link workOfPage}. */
  get workDone(): number {
    return this.#workDone
  }

  /** The hash of the pages read so far. */
  get result(): HistoryHash {
    const { compactRevision, revision } = this
    return { hash: this.#hash, revision, compactRevision }
  }

  #isKept(page: HistoryPage, at: number): boolean {
    if (page.deleteAt(at)) return false
    const index = this.#view.keys.get(keyAt(page, at))
    if (index === undefined) return false
    const place = index.find(this.#keptAt)
    if (place < 0) return false
    return index.mainAt(place) === page.mainAt(at) && index.subAt(place) === page.subAt(at)
  }

  #add(page: HistoryPage, at: number): void {
    const isDelete = page.deleteAt(at)
    const main = page.mainAt(at)
    writeUint32(this.#deletePlace, 0, Math.floor(main / TWO_POW_32))
    writeUint32(this.#deletePlace, 4, main)
    writeUint32(this.#deletePlace, 13, page.subAt(at))
    this.#take(isDelete ? this.#deletePlace : this.#putPlace)
    const record = page.bytes.subarray(page.startAt(at), page.endAt(at))
    if (isDelete) this.#take(keyHead(record.length))
    this.#take(record)
  }

  #take(bytes: Uint8Array): void {
    this.#hash = crc32c(bytes, this.#hash)
  }
}

function keyHead(length: number): Uint8Array {
  const head = new Uint8Array(1 + varintBytes(length))
  head[0] = KEY_TAG
  writeVarint(head, 1, length)
  return head
}
