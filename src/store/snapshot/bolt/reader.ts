import { bytesToLatin1, compareBytes, EMPTY_BYTES } from '../../../base/index.ts'
import { BoltError } from './errors.ts'
import { META_END, readMeta, type BoltMeta } from './meta.ts'
import {
  BUCKET_BYTES,
  BUCKET_FLAG,
  ITEM_HEAD_BYTES,
  PAGE_HEAD_BYTES,
  PageKind,
  readPageHead,
  readPageId,
  viewOf,
} from './page.ts'

/** The bytes of a database. */
export interface BoltSource {
  readonly bytes: number
  /** Returns exactly this range, which is within the source, in a new buffer. */
  read(at: number, bytes: number): Uint8Array
}

/** One item of a bucket. Key and value are views of the page. */
export interface BoltItem {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly isBucket: boolean
}

/** The largest accepted page with its overflow. etcd writes none that large. */
const PAGE_BYTES_MAX = 128 * 1024 * 1024
/** Levels of a tree: each has at least twice the pages of the one above. */
const LEVELS_MAX = 48
const PAGE_BYTES_SMALLEST = 1024
const PAGE_BYTES_LARGEST = 64 * 1024

/**
 * Reads a bbolt database page by page. It checks the positions of pages and items and the order of
 * keys. Even for a hostile file, it reads no more pages per bucket than the file has.
 */
export class BoltReader {
  readonly #source: BoltSource
  readonly #meta: BoltMeta

  /** Throws a {@link BoltError}, as all methods do. */
  constructor(source: BoltSource) {
    this.#source = source
    this.#meta = newestMeta(source)
    const { pageBytes, pages } = this.#meta
    if (pages * pageBytes <= source.bytes) return
    throw new BoltError(
      'cutShort',
      `the database should have ${pages * pageBytes} bytes, but the file has only ${source.bytes}`,
    )
  }

  /** The size of all used and free pages. The file may be longer. */
  get bytes(): number {
    return this.#meta.pages * this.#meta.pageBytes
  }

  /** Names of the buckets, in their order. */
  bucketNames(): readonly string[] {
    return [...this.#bucketItems()].map(({ key }) => bytesToLatin1(key))
  }

  /** A bucket's items in key order; none if the bucket does not exist. */
  *items(bucket: string): Generator<BoltItem, void, void> {
    for (const { key, value } of this.#bucketItems()) {
      if (bytesToLatin1(key) !== bucket) continue
      const root = readPageId(viewOf(value), 0)
      // A small bucket is inline in its value, as a page without an id.
      if (root === 0) yield* leafItems(value.subarray(BUCKET_BYTES), `bucket ${bucket}`)
      else yield* this.#treeItems(root)
    }
  }

  *#bucketItems(): Generator<BoltItem, void, void> {
    for (const item of this.#treeItems(this.#meta.root)) {
      if (!item.isBucket || item.value.length < BUCKET_BYTES) {
        throw damaged('what should be a bucket')
      }
      yield item
    }
  }

  *#treeItems(root: number): Generator<BoltItem, void, void> {
    let pagesLeft = this.#meta.pages
    let before = EMPTY_BYTES
    /** The unread pages of each level, in reverse order. */
    const levels: number[][] = [[root]]
    while (levels.length > 0) {
      const id = levels.at(-1)?.pop()
      if (id === undefined) {
        levels.pop()
        continue
      }
      const page = this.#page(id)
      pagesLeft -= page.length / this.#meta.pageBytes
      if (pagesLeft < 0 || levels.length > LEVELS_MAX) throw damaged('the tree of a bucket')
      if (readPageHead(viewOf(page)).kind === PageKind.branch) {
        levels.push(childrenOf(page, id).toReversed())
        continue
      }
      for (const item of leafItems(page, `page ${id}`, before)) {
        before = item.key
        yield item
      }
    }
  }

  /** Reads a page with its overflow. */
  #page(id: number): Uint8Array {
    const { pageBytes, pages } = this.#meta
    if (id < 2 || id >= pages) throw damaged(`a reference to page ${id}`)
    const first = this.#source.read(id * pageBytes, pageBytes)
    const head = readPageHead(viewOf(first))
    if (head.id !== id) throw damaged(`page ${id}`)
    if (head.overflow === 0) return first
    const bytes = (head.overflow + 1) * pageBytes
    if (id + head.overflow >= pages || bytes > PAGE_BYTES_MAX) throw damaged(`page ${id}`)
    return this.#source.read(id * pageBytes, bytes)
  }
}

/** Whether the source begins like a bbolt database. The rest may be missing or damaged. */
export function beginsAsBolt(source: BoltSource): boolean {
  return validMetas(source).length > 0
}

function newestMeta(source: BoltSource): BoltMeta {
  const [newest] = validMetas(source).toSorted((a, b) => b.transaction - a.transaction)
  if (newest !== undefined) return newest
  throw new BoltError('notBolt', 'it is not an etcd database: neither of its meta pages is valid')
}

/** The first page gives the page size. If it is corrupt, every size is tried to find the second. */
function validMetas(source: BoltSource): readonly BoltMeta[] {
  const first = metaAt(source, 0)
  const places = first === undefined ? possiblePages() : [first.pageBytes]
  return [first, ...places.map((at) => metaAt(source, at))].filter((meta) => meta !== undefined)
}

function possiblePages(): readonly number[] {
  const sizes: number[] = []
  for (let size = PAGE_BYTES_SMALLEST; size <= PAGE_BYTES_LARGEST; size *= 2) sizes.push(size)
  return sizes
}

function metaAt(source: BoltSource, at: number): BoltMeta | undefined {
  if (at + META_END > source.bytes) return undefined
  const meta = readMeta(viewOf(source.read(at, META_END)))
  if (meta === undefined || !possiblePages().includes(meta.pageBytes)) return undefined
  return at === 0 || at === meta.pageBytes ? meta : undefined
}

function childrenOf(page: Uint8Array, id: number): number[] {
  const view = viewOf(page)
  const { count } = readPageHead(view)
  if (count === 0 || PAGE_HEAD_BYTES + count * ITEM_HEAD_BYTES > page.length) {
    throw damaged(`page ${id}`)
  }
  return Array.from({ length: count }, (_, item) =>
    readPageId(view, PAGE_HEAD_BYTES + item * ITEM_HEAD_BYTES + 8),
  )
}

/** The items of a leaf, whose keys must all be above `before`. */
function* leafItems(
  page: Uint8Array,
  name: string,
  before: Uint8Array = EMPTY_BYTES,
): Generator<BoltItem, void, void> {
  const view = viewOf(page)
  if (page.length < PAGE_HEAD_BYTES) throw damaged(name)
  const { count, kind } = readPageHead(view)
  if (kind !== PageKind.leaf) throw damaged(name)
  let free = PAGE_HEAD_BYTES + count * ITEM_HEAD_BYTES
  if (free > page.length) throw damaged(name)
  let last = before
  for (let item = 0; item < count; item++) {
    const at = PAGE_HEAD_BYTES + item * ITEM_HEAD_BYTES
    const start = at + view.getUint32(at + 4, true)
    const keyEnd = start + view.getUint32(at + 8, true)
    const end = keyEnd + view.getUint32(at + 12, true)
    // Items must not overlap.
    if (start < free || end > page.length) throw damaged(`an item of ${name}`)
    free = end
    const key = page.subarray(start, keyEnd)
    if (compareBytes(last, key) >= 0) throw damaged(`the order of keys in ${name}`)
    last = key
    const isBucket = (view.getUint32(at, true) & BUCKET_FLAG) !== 0
    yield { key, value: page.subarray(keyEnd, end), isBucket }
  }
}

function damaged(what: string): BoltError {
  return new BoltError('damaged', `${what} is damaged: take another copy of the file`)
}
