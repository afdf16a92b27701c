import {
  assert,
  readUint32,
  toBigEndian,
  unzeroedBytes,
  writeUint32,
  writeUint64,
} from '../../../../base/index.ts'
import type { PackedKeys } from '../../../../base/index.ts'
import { MvccError } from '../errors.ts'

/** The first byte of the backend keys of pages. */
export const RECORD_PREFIX = 0x6b

/** A position in history: the revision, and the order of the write within it. */
export interface HistoryPosition {
  readonly main: number
  readonly sub: number
}

/**
 * Called for one write: a put's bytes are its `mvccpb.KeyValue`, a delete's are its key.
 */
export type HistoryWriteVisitor = (
  main: number,
  sub: number,
  isDelete: boolean,
  bytes: Uint8Array,
  start: number,
  end: number,
) => void

/** The length of a page's backend key. */
export const PAGE_KEY_BYTES = 13
/** One directory entry: main (relative to the page), sub and kind, end offset; 4 bytes each. */
const ENTRY_BYTES = 12
/** A page ends with its number of records. */
const TAIL_BYTES = 4
const ENTRIES_FIRST = 64
const TWO_POW_32 = 0x1_0000_0000
const DELETE = 1
/** The limit on writes in one revision. */
const SUB_END = 0x8000_0000

/**
 * The records of consecutive writes, stored as one backend value, which is far cheaper than a value
 * for each. The layout is: records, directory, record count.
 *
 * A page is append-only, so a view of a record's bytes stays valid.
 */
export class HistoryPage implements HistoryPosition {
  readonly main: number
  readonly sub: number
  /** The records, back to back, up to `used`. */
  readonly bytes: Uint8Array
  used: number
  count: number
  /** The directory entries begin at `#directoryAt`. */
  #directory: Uint8Array
  #directoryAt: number

  private constructor(
    first: HistoryPosition,
    bytes: Uint8Array,
    records: { used: number; count: number; directory: Uint8Array; directoryAt: number },
  ) {
    this.main = first.main
    this.sub = first.sub
    this.bytes = bytes
    this.used = records.used
    this.count = records.count
    this.#directory = records.directory
    this.#directoryAt = records.directoryAt
  }

  /**
   * Creates an empty page with a capacity of `room` bytes, whose first record will be at `first`.
   */
  static open(first: HistoryPosition, room: number): HistoryPage {
    const spareAt = 4 * Math.ceil(room / 4)
    const directoryBytes = ENTRIES_FIRST * ENTRY_BYTES
    const { buffer } = unzeroedBytes(spareAt + directoryBytes + TAIL_BYTES)
    const bytes = new Uint8Array(buffer, 0, room)
    const directory = new Uint8Array(buffer, spareAt, directoryBytes)
    return new HistoryPage(first, bytes, { used: 0, count: 0, directory, directoryAt: 0 })
  }

  /** Decodes a stored page. Throws `damaged`. */
  static read(first: HistoryPosition, stored: Uint8Array): HistoryPage {
    const count = stored.length < TAIL_BYTES ? 0 : readUint32(stored, stored.length - TAIL_BYTES)
    const used = stored.length - TAIL_BYTES - count * ENTRY_BYTES
    if (count === 0 || used <= 0) throw new MvccError('damaged', 'size of a page')
    const page = new HistoryPage(first, stored, {
      used,
      count,
      directory: stored,
      directoryAt: used,
    })
    page.#check()
    return page
  }

  /** Whether a record of this size and revision still fits. */
  takes(main: number, recordBytes: number): boolean {
    return this.used + recordBytes <= this.bytes.length && main - this.main < TWO_POW_32
  }

  /** Appends a record, and returns the offset at which the caller must write its bytes. */
  append({ main, sub }: HistoryPosition, isDelete: boolean, recordBytes: number): number {
    assert(sub < SUB_END, 'a revision has fewer than 2^31 writes')
    const start = this.used
    this.#enter(main - this.main, sub * 2 + (isDelete ? DELETE : 0), recordBytes)
    return start
  }

  /**
   * Appends deletes for the keys from index `at` on: as many as fit, and at least one. They are
   * copied in bulk, because there may be very many. Returns how many were added.
   */
  appendDeletes({ main, sub }: HistoryPosition, keys: PackedKeys, at: number): number {
    assert(sub + keys.length - at < SUB_END, 'a revision has fewer than 2^31 writes')
    const start = this.used
    const end = Math.max(keys.endWithin(at, this.bytes.length - start), at + 1)
    const records = keys.bytesOf(at, end)
    this.bytes.set(records, start)
    this.used += records.length
    const from = this.count * ENTRY_BYTES
    this.count += end - at
    const to = this.count * ENTRY_BYTES
    if (to > this.#directory.length) this.#growDirectory()
    const ends = keys.endsOf(at, end)
    const shift = this.used - (ends.at(-1) as number)
    const first = { mainLess: main - this.main, sub, shift }
    writeDeletes(this.#directory.subarray(from, to), first, ends)
    return end - at
  }

  #enter(mainLess: number, subAndKind: number, recordBytes: number): void {
    this.used += recordBytes
    const at = this.count * ENTRY_BYTES
    if (at === this.#directory.length) this.#growDirectory()
    writeUint32(this.#directory, at, mainLess)
    writeUint32(this.#directory, at + 4, subAndKind)
    writeUint32(this.#directory, at + 8, this.used)
    this.count += 1
  }

  mainAt(at: number): number {
    return this.main + readUint32(this.#directory, this.#directoryAt + at * ENTRY_BYTES)
  }

  subAt(at: number): number {
    return readUint32(this.#directory, this.#directoryAt + at * ENTRY_BYTES + 4) >>> 1
  }

  deleteAt(at: number): boolean {
    const sub = readUint32(this.#directory, this.#directoryAt + at * ENTRY_BYTES + 4)
    return (sub & DELETE) !== 0
  }

  startAt(at: number): number {
    return at === 0 ? 0 : this.endAt(at - 1)
  }

  endAt(at: number): number {
    return readUint32(this.#directory, this.#directoryAt + at * ENTRY_BYTES + 8)
  }

  /** Visits all records, in their order. */
  visit(visit: HistoryWriteVisitor): void {
    const { bytes, count, main } = this
    const directory = this.#directory
    let start = 0
    for (let record = 0; record < count; record++) {
      const at = this.#directoryAt + record * ENTRY_BYTES
      const sub = readUint32(directory, at + 4)
      const end = readUint32(directory, at + 8)
      const isDelete = (sub & DELETE) !== 0
      visit(main + readUint32(directory, at), sub >>> 1, isDelete, bytes, start, end)
      start = end
    }
  }

  /** The index of the record at this history position, or else of the next record. */
  find(main: number, sub: number): number {
    // Most revisions are one write.
    const guess = main - this.main
    if (this.has(guess, main, sub)) return guess
    let low = 0
    let high = this.count
    while (low < high) {
      const middle = (low + high) >>> 1
      const difference = this.mainAt(middle) - main || this.subAt(middle) - sub
      if (difference < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  has(at: number, main: number, sub: number): boolean {
    return at >= 0 && at < this.count && this.mainAt(at) === main && this.subAt(at) === sub
  }

  /** Encodes a page from {@link HistoryPage.open} into a new buffer. */
  stored(): Uint8Array {
    const stored = new Uint8Array(this.#storedBytes)
    stored.set(this.bytes.subarray(0, this.used))
    return this.#endWithDirectory(stored)
  }

  /** Like `stored`, for a page that takes no more records. It mostly needs no copy. */
  seal(): Uint8Array {
    const { buffer } = this.bytes
    if (this.#storedBytes > buffer.byteLength) return this.stored()
    this.#directory = this.#endWithDirectory(new Uint8Array(buffer, 0, this.#storedBytes))
    this.#directoryAt = this.used
    return this.#directory
  }

  get #storedBytes(): number {
    return this.used + this.count * ENTRY_BYTES + TAIL_BYTES
  }

  #endWithDirectory(stored: Uint8Array): Uint8Array {
    const end = this.#directoryAt + this.count * ENTRY_BYTES
    stored.set(this.#directory.subarray(this.#directoryAt, end), this.used)
    writeUint32(stored, stored.length - TAIL_BYTES, this.count)
    return stored
  }

  /** Sizes the directory for a full page of records of the current average size. */
  #growDirectory(): void {
    const records = Math.ceil((this.count * this.bytes.length) / (this.used + 1)) + 1
    const grown = new Uint8Array(Math.max(records, this.count + ENTRIES_FIRST) * ENTRY_BYTES)
    grown.set(this.#directory)
    this.#directory = grown
  }

  /** Checks that positions ascend and that the records fill the page. */
  #check(): void {
    let main = this.main
    let sub = this.sub - 1
    let end = 0
    let rises = this.mainAt(0) === main && this.subAt(0) === this.sub
    for (let at = 0; at < this.count; at++) {
      const mainBefore = main
      const subBefore = sub
      const start = end
      main = this.mainAt(at)
      sub = this.subAt(at)
      end = this.endAt(at)
      if (end <= start || main < mainBefore) rises = false
      if (main === mainBefore && sub <= subBefore) rises = false
    }
    if (!rises || end !== this.used) {
      throw new MvccError('damaged', 'directory of a page')
    }
  }
}

/**
 * Writes the directory entries of consecutive deletes. Mass deletes are rare, so V8 interprets this
 * loop while the event loop waits. It therefore uses only integers and no calls.
 */
function writeDeletes(
  entries: Uint8Array,
  { mainLess, shift, sub }: { mainLess: number; sub: number; shift: number },
  ends: Uint32Array,
): void {
  const words = new Uint32Array(entries.buffer, entries.byteOffset, entries.length / 4)
  const { length } = words
  let place = 0
  let subAndKind = sub * 2 + DELETE
  for (let word = 0; word < length; word += 3) {
    words[word] = mainLess
    words[word + 1] = subAndKind
    words[word + 2] = (ends[place] as number) + shift
    subAndKind += 2
    place += 1
  }
  toBigEndian(entries)
}

/** `'k'`, 8 bytes of main, 4 bytes of sub, big-endian: byte order is the order of history. */
export function pageKey({ main, sub }: HistoryPosition): Uint8Array {
  assert(Number.isSafeInteger(main) && main >= 0, 'a revision is a safe integer')
  const key = new Uint8Array(PAGE_KEY_BYTES)
  key[0] = RECORD_PREFIX
  writeUint64(key, 1, main)
  writeUint32(key, 9, sub)
  return key
}

/** The inverse of {@link pageKey}, whatever the prefix; throws `damaged` for anything else. */
export function parsePageKey(key: Uint8Array): HistoryPosition {
  if (key.length !== PAGE_KEY_BYTES) throw new MvccError('damaged', 'length of a page key')
  const main = readUint32(key, 1) * TWO_POW_32 + readUint32(key, 5)
  if (!Number.isSafeInteger(main)) throw new MvccError('damaged', 'revision of a page key')
  return { main, sub: readUint32(key, 9) }
}

/** The work of reading a page, in small records. A kilobyte of a large record counts as one. */
export function workOfPage({ count, used }: Pick<HistoryPage, 'count' | 'used'>): number {
  return Math.max(count, Math.floor(used / 1024))
}
