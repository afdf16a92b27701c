import { assert } from '../assert.ts'
import { bytesToLatin1, EMPTY_BYTES, latin1ToBytes, writeLatin1 } from '../bytes.ts'
import { Arena } from './arena.ts'

/** The arena's allocation unit. */
const UNIT_BYTES = 128
/** The growth factor, which keeps reallocation rare. */
const SPARE = 5 / 4
const NO_ENDS = new Uint32Array(0)

/** Creates an arena for many {@link PackedKeys} to share. */
export function createKeyArena(): Arena {
  return new Arena(UNIT_BYTES)
}

/**
 * Sorted strings of one byte a character (`bytesToLatin1`), stored contiguously. In an array each
 * string would be a separate heap object, and a search over a million of them would mostly wait for
 * cache misses.
 *
 * Instances may share an arena, which also hides their buffers from the garbage collector. The
 * owner of such an instance must call `release`.
 */
export class PackedKeys implements Iterable<string> {
  readonly #arena: Arena | undefined
  /** The arena block and its size. `#units` is 0 if there is none. */
  #block = 0
  #units = 0
  /** The keys start at `#bytesFrom`, with a capacity of `#bytesMax`. */
  #bytes: Uint8Array = EMPTY_BYTES
  #bytesFrom = 0
  #bytesMax = 0
  /** Each key's end offset relative to `#bytesFrom`, stored from `#endsFrom` on. */
  #ends: Uint32Array = NO_ENDS
  #endsFrom = 0
  #endsMax = 0
  #length = 0
  /** A lower bound on the length of the keys' common prefix, which a search compares only once. */
  #shared = 0

  constructor(arena?: Arena) {
    this.#arena = arena
  }

  /** Packs keys that are sorted already. */
  static of(keys: readonly string[]): PackedKeys {
    let end = 0
    const ends = Uint32Array.from(keys, (key) => (end += key.length))
    return PackedKeys.from(latin1ToBytes(keys.join('')), ends)
  }

  /** Wraps the concatenated keys in `bytes`. `ends` holds each key's end offset. */
  static from(bytes: Uint8Array, ends: Uint32Array): PackedKeys {
    const keys = new PackedKeys()
    keys.#bytes = bytes
    keys.#bytesMax = bytes.length
    keys.#ends = ends
    keys.#endsMax = ends.length
    keys.#length = ends.length
    keys.#compareEnds()
    return keys
  }

  get length(): number {
    return this.#length
  }

  /** The key at `place`, which must exist. */
  at(place: number): string {
    const from = this.#bytesFrom
    return bytesToLatin1(this.#bytes, from + this.#startOf(place), from + this.#endOf(place))
  }

  *[Symbol.iterator](): Generator<string, void> {
    for (let place = 0; place < this.length; place++) yield this.at(place)
  }

  /** A temporary view of the end offsets of the keys `[from, to)`, relative to the first key. */
  endsOf(from: number, to: number): Uint32Array {
    return this.#ends.subarray(this.#endsFrom + from, this.#endsFrom + to)
  }

  /** The end of the longest range that starts at `from` and fits in `bytes`. */
  endWithin(from: number, bytes: number): number {
    const end = this.#startOf(from) + bytes
    let low = from
    let high = this.length
    if (low < high && this.#endOf(high - 1) <= end) return high
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#endOf(middle) <= end) low = middle + 1
      else high = middle
    }
    return low
  }

  /** The length of the key at `place`. */
  bytesAt(place: number): number {
    return this.#endOf(place) - this.#startOf(place)
  }

  /** A temporary view of the concatenated keys `[from, to)`. */
  bytesOf(from: number, to: number): Uint8Array {
    const start = this.#bytesFrom
    return this.#bytes.subarray(start + this.#startOf(from), start + this.#startOf(to))
  }

  /** How many of them are below `key`. */
  countBelow(key: string): number {
    const place = this.find(key)
    return place < 0 ? ~place : place
  }

  /** The index of `key`, or `~index` of its insertion point if it is absent. */
  find(key: string): number {
    const bytes = this.#bytes
    const ends = this.#ends
    const from = this.#bytesFrom
    const endsFrom = this.#endsFrom
    const all = this.#shared
    for (let at = 0; at < all; at++) {
      const difference = (bytes[from + at] as number) - (at < key.length ? key.charCodeAt(at) : -1)
      if (difference !== 0) return difference > 0 ? ~0 : ~this.#length
    }
    let low = 0
    let high = this.#length
    // A prefix common to two keys is common to all keys between them.
    let sameLow = all
    let sameHigh = all
    while (low < high) {
      const middle = (low + high) >>> 1
      const before = middle === 0 ? 0 : (ends[endsFrom + middle - 1] as number)
      const length = (ends[endsFrom + middle] as number) - before
      const start = from + before
      const shared = length < key.length ? length : key.length
      let same = sameLow < sameHigh ? sameLow : sameHigh
      while (same < shared && bytes[start + same] === key.charCodeAt(same)) same += 1
      const difference =
        same < shared ? (bytes[start + same] as number) - key.charCodeAt(same) : length - key.length
      if (difference === 0) return middle
      if (difference < 0) {
        low = middle + 1
        sameLow = same
      } else {
        high = middle
        sameHigh = same
      }
    }
    return ~low
  }

  /** Inserts `key` at `place`. */
  insert(place: number, key: string): void {
    const start = this.#startOf(place)
    const end = this.#startOf(this.#length)
    this.#reserve(this.#length + 1, end + key.length)
    const from = this.#bytesFrom + start
    const to = this.#bytesFrom + end
    if (start < end) this.#bytes.copyWithin(from + key.length, from, to)
    writeLatin1(this.#bytes, from, key)
    const ends = this.#ends
    const first = this.#endsFrom + place
    for (let at = this.#endsFrom + this.#length; at > first; at--) {
      ends[at] = (ends[at - 1] as number) + key.length
    }
    ends[first] = start + key.length
    this.#length += 1
    if (place === 0 || place === this.#length - 1) this.#compareEnds()
  }

  remove(place: number): void {
    const from = this.#bytesFrom + this.#startOf(place)
    const length = this.bytesAt(place)
    this.#bytes.copyWithin(from, from + length, this.#bytesFrom + this.#startOf(this.#length))
    this.#length -= 1
    const ends = this.#ends
    const last = this.#endsFrom + this.#length
    for (let at = this.#endsFrom + place; at < last; at++) {
      ends[at] = (ends[at + 1] as number) - length
    }
    if (this.#length === 0) this.#shared = 0
  }

  /** Copies the keys `[from, to)` into separate memory. */
  slice(from: number, to = this.length): PackedKeys {
    return this.#copy(new PackedKeys(), from, to)
  }

  /** Like `slice`, but allocates in the same arena. */
  part(from: number, to = this.length): PackedKeys {
    return this.#copy(new PackedKeys(this.#arena), from, to)
  }

  /** Removes and returns the keys from `place` on. The result uses the same arena. */
  split(place: number): PackedKeys {
    const right = this.part(place)
    this.#length = place
    this.#compareEnds()
    return right
  }

  /** Appends the keys `[from, to)` of `others`, which must sort after all present keys. */
  append(others: PackedKeys, from = 0, to = others.length): void {
    const end = this.#startOf(this.#length)
    const start = others.#startOf(from)
    const records = others.bytesOf(from, to)
    this.#reserve(this.#length + to - from, end + records.length)
    this.#bytes.set(records, this.#bytesFrom + end)
    const shift = end - start
    const ends = this.#ends
    const theirs = others.#ends
    const first = others.#endsFrom
    let next = this.#endsFrom + this.#length
    for (let at = from; at < to; at++) ends[next++] = (theirs[first + at] as number) + shift
    this.#length += to - from
    this.#compareEnds()
  }

  /** Removes all keys and frees the arena block. */
  release(): void {
    if (this.#units > 0) this.#arena?.give(this.#block, this.#units)
    this.#units = 0
    this.#length = 0
    this.#endsMax = 0
    this.#bytesMax = 0
  }

  #copy(copy: PackedKeys, from: number, to: number): PackedKeys {
    copy.append(this, from, to)
    return copy
  }

  /** Recomputes the common prefix from the first and last keys. */
  #compareEnds(): void {
    const bytes = this.#bytes
    const first = this.#bytesFrom
    const last = this.#length < 2 ? first : first + this.#startOf(this.#length - 1)
    const length =
      this.#length === 0 ? 0 : Math.min(this.bytesAt(0), this.bytesAt(this.#length - 1))
    let shared = 0
    while (shared < length && bytes[first + shared] === bytes[last + shared]) shared += 1
    this.#shared = shared
  }

  #startOf(place: number): number {
    return place === 0 ? 0 : this.#endOf(place - 1)
  }

  #endOf(place: number): number {
    // Memory past the last key may belong to another instance.
    assert(place >= 0 && place < this.#length, 'a key index is in range')
    return this.#ends[this.#endsFrom + place] as number
  }

  /** Reallocates if the capacity is too small. The first allocation has no spare capacity. */
  #reserve(keys: number, bytes: number): void {
    if (keys <= this.#endsMax && bytes <= this.#bytesMax) return
    const spare = this.#length === 0 ? 1 : SPARE
    const endsMax = Math.max(Math.ceil(keys * spare), this.#endsMax)
    const bytesMax = Math.max(Math.ceil(bytes * spare), this.#bytesMax)
    const ends = this.endsOf(0, this.#length)
    const records = this.bytesOf(0, this.#length)
    const block = this.#block
    const units = this.#units
    if (this.#arena === undefined) this.#moveAlone(endsMax, bytesMax)
    else this.#moveWithin(this.#arena, endsMax, bytesMax)
    this.#ends.set(ends, this.#endsFrom)
    this.#bytes.set(records, this.#bytesFrom)
    if (units > 0) this.#arena?.give(block, units)
  }

  #moveAlone(endsMax: number, bytesMax: number): void {
    this.#ends = new Uint32Array(endsMax)
    this.#endsMax = endsMax
    this.#bytes = new Uint8Array(bytesMax)
    this.#bytesMax = bytesMax
  }

  /** Allocates a block with the end offsets first and the keys in the remainder. */
  #moveWithin(arena: Arena, endsMax: number, bytesMax: number): void {
    this.#units = roundUp(Math.ceil((endsMax * 4 + bytesMax) / UNIT_BYTES))
    this.#block = arena.take(this.#units)
    const { bytes, words } = arena.pieceOf(this.#block)
    const start = arena.startOf(this.#block)
    this.#ends = words
    this.#endsFrom = start / 4
    this.#endsMax = endsMax
    this.#bytes = bytes
    this.#bytesFrom = start + endsMax * 4
    this.#bytesMax = this.#units * UNIT_BYTES - endsMax * 4
  }
}

/** Rounds up to one of eight size classes per power of two, so that freed blocks get reused. */
function roundUp(units: number): number {
  const step = 2 ** Math.max(0, 28 - Math.clz32(units))
  return Math.ceil(units / step) * step
}
