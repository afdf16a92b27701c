import { bytesToLatin1, compareBytes, EMPTY_BYTES } from '../../base/index.ts'
import { BoltError } from './errors.ts'
import { META_END, readMeta, type Meta } from './meta.ts'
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

/** Where a database lies. */
export interface BoltSource {
  readonly bytes: number
  /** Exactly these bytes, in memory of their own; they are within the source. */
  read(at: number, bytes: number): Uint8Array
}

/** What one key of a bucket holds. Both are views of the page. */
export interface BoltItem {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly isBucket: boolean
}

/** Of a page with those behind it: more is not asked of memory, nor written by any etcd. */
const PAGE_BYTES_MAX = 128 * 1024 * 1024
/** Levels of a tree: each has at least twice the pages of the one above. */
const LEVELS_MAX = 48
const PAGE_BYTES_SMALLEST = 1024
const PAGE_BYTES_LARGEST = 64 * 1024

/**
 * Reads a bbolt database page by page, checking all it relies on: where pages and items lie, and
 * that keys rise. Whatever the file says, no more pages are read for a bucket than there are, and
 * no more bytes are answered.
 */
export class BoltReader {
  readonly #source: BoltSource
  readonly #meta: Meta

  /** Throws a {@link BoltError}, as everything here does. */
  constructor(source: BoltSource) {
    this.#source = source
    this.#meta = newestMeta(source)
    const { pageBytes, pages } = this.#meta
    if (pages * pageBytes <= source.bytes) return
    throw new BoltError(
      'cutShort',
      `the database has ${pages * pageBytes} bytes, but only ${source.bytes} are here`,
    )
  }

  /** Of all pages in use or free; the file may go on behind them. */
  get bytes(): number {
    return this.#meta.pages * this.#meta.pageBytes
  }

  /** Names of the buckets, in their order. */
  bucketNames(): readonly string[] {
    return [...this.#bucketItems()].map(({ key }) => bytesToLatin1(key))
  }

  /** All that is in a bucket, in the order of its keys; nothing where there is no such bucket. */
  *items(bucket: string): Generator<BoltItem, void, void> {
    for (const { key, value } of this.#bucketItems()) {
      if (bytesToLatin1(key) !== bucket) continue
      const root = readPageId(viewOf(value), 0)
      // A small bucket lies in the value itself, as a page without an id.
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
    /** Of each level, the pages that are still to be read, the next one last. */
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

  /** A page with those that belong to it. */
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

/** The first page says how large pages are; where it does not read, the second is looked for. */
function newestMeta(source: BoltSource): Meta {
  const first = metaAt(source, 0)
  const places = first === undefined ? possiblePages() : [first.pageBytes]
  const found = [first, ...places.map((at) => metaAt(source, at))].filter(
    (meta) => meta !== undefined,
  )
  const [newest] = found.toSorted((a, b) => b.transaction - a.transaction)
  if (newest !== undefined) return newest
  throw new BoltError('notBolt', 'it is no etcd database: neither of its first two pages reads')
}

function possiblePages(): readonly number[] {
  const sizes: number[] = []
  for (let size = PAGE_BYTES_SMALLEST; size <= PAGE_BYTES_LARGEST; size *= 2) sizes.push(size)
  return sizes
}

function metaAt(source: BoltSource, at: number): Meta | undefined {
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

/** The items of a page whose keys are above `before`. */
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
    // They lie behind one another.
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
