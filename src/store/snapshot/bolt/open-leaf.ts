import { assert, EMPTY_BYTES } from '../../../base/index.ts'
import {
  ITEM_HEAD_BYTES,
  PAGE_BYTES,
  PAGE_HEAD_BYTES,
  PageKind,
  viewOf,
  writePageHead,
} from './page.ts'

/**
 * The target size of a leaf. It spans several pages because the last is seldom full: with one page
 * per leaf, a quarter of a file of 2 kB values would be empty. Larger items go in pairs, as in
 * bbolt.
 */
const LEAF_BYTES = 8 * PAGE_BYTES
const ITEMS_MIN = 2
/** Flags, length of the key, length of the value. */
const HEAD_FIELDS = 3

/**
 * The leaf being filled. Keys and values are collected first, and their headers are written with
 * the page, once their number is known. In the counting pass it keeps no data.
 */
export class OpenLeaf {
  /** The first key; empty while there is no item. */
  firstKey: Uint8Array = EMPTY_BYTES
  #count = 0
  #dataBytes = 0
  readonly #keeps: boolean
  readonly #heads: number[] = []
  #data = new Uint8Array(PAGE_BYTES)
  #page = new Uint8Array(PAGE_BYTES)

  constructor(keeps: boolean) {
    this.#keeps = keeps
  }

  /** The number of pages that it needs now. */
  get pages(): number {
    return Math.ceil(this.#bytes / PAGE_BYTES)
  }

  /** Whether an item of this size still fits. */
  takes(itemBytes: number): boolean {
    if (this.#count < ITEMS_MIN) return true
    return this.#bytes + ITEM_HEAD_BYTES + itemBytes <= LEAF_BYTES
  }

  /** Appends an item whose value is `bytes` from `start` to `end`. */
  add(flags: number, key: Uint8Array, bytes: Uint8Array, start: number, end: number): void {
    assert(key.length > 0, 'every item has a key')
    if (this.#count === 0) this.firstKey = key.slice()
    const at = this.#dataBytes
    const valueAt = at + key.length
    this.#dataBytes = valueAt + end - start
    const head = this.#count * HEAD_FIELDS
    this.#count += 1
    if (!this.#keeps) return
    this.#heads[head] = flags
    this.#heads[head + 1] = key.length
    this.#heads[head + 2] = end - start
    if (this.#dataBytes > this.#data.length) this.#grow(at)
    this.#data.set(key, at)
    this.#data.set(bytes.subarray(start, end), valueAt)
  }

  /** Encodes the leaf as whole pages with this id. The next call reuses the buffer. */
  write(id: number): Uint8Array {
    const { pages } = this
    const bytes = pages * PAGE_BYTES
    if (bytes > this.#page.length) this.#page = new Uint8Array(bytes)
    const page = this.#page.subarray(0, bytes)
    const view = viewOf(page)
    const head = { id, kind: PageKind.leaf, count: this.#count, overflow: pages - 1 }
    writePageHead(view, head)
    const dataAt = PAGE_HEAD_BYTES + this.#count * ITEM_HEAD_BYTES
    let at = PAGE_HEAD_BYTES
    let itemAt = dataAt
    for (let field = 0; field < this.#count * HEAD_FIELDS; field += HEAD_FIELDS) {
      const [keyBytes = 0, valueBytes = 0] = [this.#heads[field + 1], this.#heads[field + 2]]
      view.setUint32(at, this.#heads[field] ?? 0, true)
      // The offset is relative to the item's header.
      view.setUint32(at + 4, itemAt - at, true)
      view.setUint32(at + 8, keyBytes, true)
      view.setUint32(at + 12, valueBytes, true)
      at += ITEM_HEAD_BYTES
      itemAt += keyBytes + valueBytes
    }
    page.set(this.#data.subarray(0, this.#dataBytes), dataAt)
    page.fill(0, itemAt)
    return page
  }

  /** Empties the leaf. */
  clear(): void {
    this.#count = 0
    this.#dataBytes = 0
    this.firstKey = EMPTY_BYTES
  }

  get #bytes(): number {
    return PAGE_HEAD_BYTES + this.#count * ITEM_HEAD_BYTES + this.#dataBytes
  }

  #grow(used: number): void {
    const grown = new Uint8Array(Math.max(this.#dataBytes, this.#data.length * 2))
    grown.set(this.#data.subarray(0, used))
    this.#data = grown
  }
}
