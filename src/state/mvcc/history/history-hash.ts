import { crc32c, latin1ToBytes, varintBytes, writeVarint } from '../../../base/index.ts'
import { writeUint32, type Page, type RecordPlace } from './page.ts'
import { findKeys } from '../range/range.ts'
import { keyAt } from './record.ts'
import { readRevision, type View } from '../view.ts'

/** What members compare: equal wherever both revisions are, unless history itself differs. */
export interface HistoryHash {
  readonly hash: number
  /** Up to which revision history was hashed. */
  readonly revision: number
  /** Below it only what can still be read counts. -1: nothing was ever compacted. */
  readonly compactRevision: number
}

/** The name of the bucket that etcd keeps history in; its hash begins with it. */
const BUCKET = latin1ToBytes('key')
/** etcd's key of a delete is main, `_`, sub and `t`; that of a put ends before the last. */
const DELETE_PLACE = latin1ToBytes('\0\0\0\0\0\0\0\0_\0\0\0\0\0\0\0\0t')
const TWO_POW_32 = 0x1_0000_0000
/** Tag of the key in `mvccpb.KeyValue`, which is all that etcd has as the value of a delete. */
const KEY_TAG = 0x0a

/**
 * Hashes history a page at a time, the way etcd does, to the same number: CRC-32C over each
 * record's place and bytes. While it is under way `compactRevision` must be pinned.
 */
export class HistoryHasher {
  readonly revision: number
  readonly compactRevision: number
  readonly #view: View
  /** Of what is compacted, records count that are needed to read at this revision. */
  readonly #keptAt: number
  readonly #deletePlace = DELETE_PLACE.slice()
  readonly #putPlace = this.#deletePlace.subarray(0, -1)
  #next: RecordPlace = { main: 0, sub: 0 }
  #hash = crc32c(BUCKET)
  #recordsRead = 0

  /** A `revision` of 0 is the newest. Throws `futureRevision` or `compacted`. */
  constructor(view: View, revision: number) {
    this.#view = view
    this.revision = readRevision(view, revision)
    this.compactRevision = view.compactRevision
    const everything = { from: '', to: undefined }
    // Where no key is left, etcd counts all that it finds: what a compaction has kept.
    const left = findKeys(view, everything, this.revision, 1, false).length > 0
    this.#keptAt = left ? this.revision : this.compactRevision
  }

  /** Takes the next page; answers whether there is more to do. */
  step(): boolean {
    const { pages } = this.#view
    const page = pages.passedPage(this.#next)
    if (page === undefined) return false
    this.#recordsRead += page.count
    for (let at = page.find(this.#next.main, this.#next.sub); at < page.count; at++) {
      if (page.mainAt(at) > this.revision) return false
      if (page.mainAt(at) > this.compactRevision || this.#isKept(page, at)) this.#add(page, at)
    }
    const next = pages.placeAfter(page)
    if (next === undefined || next.main > this.revision) return false
    this.#next = next
    return true
  }

  /** A measure of the work done so far. */
  get recordsRead(): number {
    return this.#recordsRead
  }

  /** Of all that was taken. */
  get result(): HistoryHash {
    const { compactRevision, revision } = this
    return { hash: this.#hash, revision, compactRevision }
  }

  #isKept(page: Page, at: number): boolean {
    if (page.deleteAt(at)) return false
    const index = this.#view.keys.get(keyAt(page, at))
    if (index === undefined) return false
    const place = index.find(this.#keptAt)
    if (place < 0) return false
    return index.mainAt(place) === page.mainAt(at) && index.subAt(place) === page.subAt(at)
  }

  #add(page: Page, at: number): void {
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
