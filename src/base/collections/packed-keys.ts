import { assert } from '../assert.ts'
import { bytesToLatin1, EMPTY_BYTES, latin1ToBytes, writeLatin1 } from '../bytes.ts'
import { Rooms } from './arena.ts'

/** Room is taken in units of so many bytes. */
const UNIT_BYTES = 128
/** How much more than it needs a growing piece takes, so that it seldom moves. */
const SPARE = 5 / 4
const NO_ENDS = new Uint32Array(0)

/** Where the keys of a great many pieces lie together. */
export function roomsForKeys(): Rooms {
  return new Rooms(UNIT_BYTES)
}

/**
 * Sorted strings of one byte a character (`bytesToLatin1`), one behind another in one piece of
 * memory. As an array of strings each would be an object for the collector to look at, and lie
 * somewhere else: with a million of them a search waits for memory most of its time.
 *
 * Many such pieces may share `rooms`, so that they are nothing to the collector either; who has one
 * of those releases it.
 */
export class PackedKeys implements Iterable<string> {
  readonly #rooms: Rooms | undefined
  /** In `#rooms`, and of how many units; none where there is no unit. */
  #room = 0
  #units = 0
  /** The keys lie here from `#bytesFrom` on, and there is room for so many bytes. */
  #bytes: Uint8Array = EMPTY_BYTES
  #bytesFrom = 0
  #bytesMax = 0
  /** Where each ends, less `#bytesFrom`, from `#endsFrom` on. */
  #ends: Uint32Array = NO_ENDS
  #endsFrom = 0
  #endsMax = 0
  #length = 0
  /** So many bytes all of them begin with alike, at least: they are compared once a search. */
  #shared = 0

  constructor(rooms?: Rooms) {
    this.#rooms = rooms
  }

  /** Packs keys that are sorted already. */
  static of(keys: readonly string[]): PackedKeys {
    let end = 0
    const ends = Uint32Array.from(keys, (key) => (end += key.length))
    return PackedKeys.from(latin1ToBytes(keys.join('')), ends)
  }

  /** Those that lie in `bytes` one behind another; `ends` says where each of them ends. */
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

  /** The string in that place, which there is. */
  at(place: number): string {
    const from = this.#bytesFrom
    return bytesToLatin1(this.#bytes, from + this.#startOf(place), from + this.#endOf(place))
  }

  *[Symbol.iterator](): Generator<string, void> {
    for (let place = 0; place < this.length; place++) yield this.at(place)
  }

  /** Where those from `from` up to `to` end, counted from the first of all; not to be kept. */
  endsOf(from: number, to: number): Uint32Array {
    return this.#ends.subarray(this.#endsFrom + from, this.#endsFrom + to)
  }

  /** Up to where those from `from` on take no more than so many bytes. */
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

  /** How long it is. */
  bytesAt(place: number): number {
    return this.#endOf(place) - this.#startOf(place)
  }

  /** Those from `from` up to `to`, one behind another; the bytes are not to be kept. */
  bytesOf(from: number, to: number): Uint8Array {
    const start = this.#bytesFrom
    return this.#bytes.subarray(start + this.#startOf(from), start + this.#startOf(to))
  }

  /** How many of them are below `key`. */
  countBelow(key: string): number {
    const place = this.find(key)
    return place < 0 ? ~place : place
  }

  /** The place of `key`; where it is not here, `~place` of the one that it would take. */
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
    // What two keys begin with alike, those between them do as well.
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

  /** Puts `key` before the one in that place. */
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

  /** A copy of those between two places, in memory of its own. */
  slice(from: number, to = this.length): PackedKeys {
    return this.#copy(new PackedKeys(), from, to)
  }

  /** The same in these keys' rooms. */
  part(from: number, to = this.length): PackedKeys {
    return this.#copy(new PackedKeys(this.#rooms), from, to)
  }

  /** Cuts off those from `place` on, which it answers, in these keys' rooms. */
  split(place: number): PackedKeys {
    const right = this.part(place)
    this.#length = place
    this.#compareEnds()
    return right
  }

  /** Adds keys that are all above these: `others` from the place `from` up to `to`. */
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

  /** There are none any more, and their room is somebody else's. */
  release(): void {
    if (this.#units > 0) this.#rooms?.give(this.#room, this.#units)
    this.#units = 0
    this.#length = 0
    this.#endsMax = 0
    this.#bytesMax = 0
  }

  #copy(copy: PackedKeys, from: number, to: number): PackedKeys {
    copy.append(this, from, to)
    return copy
  }

  /** What the first and the last begin with alike, all do. */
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
    // Behind them lies what belongs to others.
    assert(place >= 0 && place < this.#length, 'a key that is there is asked for')
    return this.#ends[this.#endsFrom + place] as number
  }

  /** Moves where so many keys of so many bytes do not fit; the first time they fit exactly. */
  #reserve(keys: number, bytes: number): void {
    if (keys <= this.#endsMax && bytes <= this.#bytesMax) return
    const spare = this.#length === 0 ? 1 : SPARE
    const endsMax = Math.max(Math.ceil(keys * spare), this.#endsMax)
    const bytesMax = Math.max(Math.ceil(bytes * spare), this.#bytesMax)
    const ends = this.endsOf(0, this.#length)
    const records = this.bytesOf(0, this.#length)
    const room = this.#room
    const units = this.#units
    if (this.#rooms === undefined) this.#moveAlone(endsMax, bytesMax)
    else this.#moveWithin(this.#rooms, endsMax, bytesMax)
    this.#ends.set(ends, this.#endsFrom)
    this.#bytes.set(records, this.#bytesFrom)
    if (units > 0) this.#rooms?.give(room, units)
  }

  #moveAlone(endsMax: number, bytesMax: number): void {
    this.#ends = new Uint32Array(endsMax)
    this.#endsMax = endsMax
    this.#bytes = new Uint8Array(bytesMax)
    this.#bytesMax = bytesMax
  }

  /** Ends come first, and then the keys, which have all that is left of the room. */
  #moveWithin(rooms: Rooms, endsMax: number, bytesMax: number): void {
    this.#units = roundUp(Math.ceil((endsMax * 4 + bytesMax) / UNIT_BYTES))
    this.#room = rooms.take(this.#units)
    const { bytes, words } = rooms.pieceOf(this.#room)
    const start = rooms.startOf(this.#room)
    this.#ends = words
    this.#endsFrom = start / 4
    this.#endsMax = endsMax
    this.#bytes = bytes
    this.#bytesFrom = start + endsMax * 4
    this.#bytesMax = this.#units * UNIT_BYTES - endsMax * 4
  }
}

/** To one of eight sizes between two powers of two: a room is taken again by who wants its size. */
function roundUp(units: number): number {
  const step = 2 ** Math.max(0, 28 - Math.clz32(units))
  return Math.ceil(units / step) * step
}
