import { EMPTY_BYTES, PackedKeys } from '../../../../base/index.ts'

/** An entry has four words: the key's buffer, its offset there, its length, and its hash. */
const ENTRY_WORDS = 4
const START = 1
const LENGTH = 2
const HASH = 3
const ENTRIES_FIRST = 64
/** The buffers grow fourfold. The system takes large ones back as soon as they are freed. */
const BUFFER_BYTES_FIRST = 4096
const BUFFER_BYTES_MAX = 64 * 1024 * 1024

/**
 * The distinct keys of a history that is being loaded, numbered in the order of their first writes.
 * It is a hash table over raw bytes, because a string for each key would keep the collector busy.
 */
export class LoadedKeys {
  count = 0
  readonly #seed: number
  readonly #buffers: Uint8Array[] = []
  /** The bytes in use of the last buffer. */
  #used = 0
  #entries = new Int32Array(ENTRIES_FIRST * ENTRY_WORDS)
  /** Each slot holds a key's number plus one, or 0. At most half of them are in use. */
  #slots = new Int32Array(2 * ENTRIES_FIRST)

  /** A client that knew `seed` could write keys whose hashes collide, and so stall every start. */
  constructor(seed: number) {
    this.#seed = seed
  }

  /** The number of the key in `bytes` from `start` to `end`. A new key gets the next number. */
  numberOf(bytes: Uint8Array, start: number, end: number): number {
    if (2 * this.count === this.#slots.length) this.#grow()
    const hash = hashOf(this.#seed, bytes, start, end)
    const slots = this.#slots
    const mask = slots.length - 1
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const number = (slots[slot] as number) - 1
      if (number < 0) return (slots[slot] = this.#add(bytes, start, end, hash) + 1) - 1
      if (this.#field(number, HASH) === hash && this.#equals(number, bytes, start, end)) {
        return number
      }
    }
  }

  /** A key's byte at `depth`; -1 if the key is not that long. */
  byteAt(number: number, depth: number): number {
    if (depth >= this.#field(number, LENGTH)) return -1
    return this.#bufferOf(number)[this.#field(number, START) + depth] as number
  }

  /** The first depth from `from` to `to` at which two keys differ, or at which one of them ends. */
  sharedDepth(first: number, second: number, from: number, to: number): number {
    const a = this.#bufferOf(first)
    const b = this.#bufferOf(second)
    const aStart = this.#field(first, START)
    const bStart = this.#field(second, START)
    const end = Math.min(this.#field(first, LENGTH), this.#field(second, LENGTH), to)
    let depth = from
    while (depth < end && a[aStart + depth] === b[bStart + depth]) depth += 1
    return depth
  }

  /** Copies these keys, which must be sorted. */
  pack(numbers: Int32Array): PackedKeys {
    let end = 0
    const ends = new Uint32Array(numbers.length)
    for (let at = 0; at < ends.length; at++) {
      ends[at] = end += this.#field(numbers[at] as number, LENGTH)
    }
    const bytes = new Uint8Array(end)
    for (let at = 0, filled = 0; at < ends.length; at++) {
      const number = numbers[at] as number
      const start = this.#field(number, START)
      const length = this.#field(number, LENGTH)
      filled = copy(bytes, filled, this.#bufferOf(number), start, start + length)
    }
    return PackedKeys.from(bytes, ends)
  }

  #field(number: number, field: number): number {
    return this.#entries[number * ENTRY_WORDS + field] as number
  }

  #bufferOf(number: number): Uint8Array {
    return this.#buffers[this.#field(number, 0)] as Uint8Array
  }

  #equals(number: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#field(number, LENGTH) !== end - start) return false
    const own = this.#bufferOf(number)
    const shift = this.#field(number, START) - start
    for (let at = start; at < end; at++) if (own[at + shift] !== bytes[at]) return false
    return true
  }

  #add(bytes: Uint8Array, start: number, end: number, hash: number): number {
    const buffer = this.#bufferFor(end - start)
    const entry = this.count * ENTRY_WORDS
    this.#entries[entry] = this.#buffers.length - 1
    this.#entries[entry + START] = this.#used
    this.#entries[entry + LENGTH] = end - start
    this.#entries[entry + HASH] = hash
    this.#used = copy(buffer, this.#used, bytes, start, end)
    return this.count++
  }

  #bufferFor(keyBytes: number): Uint8Array {
    const last = this.#buffers[this.#buffers.length - 1] ?? EMPTY_BYTES
    if (this.#used + keyBytes <= last.length) return last
    const usual = Math.min(Math.max(4 * last.length, BUFFER_BYTES_FIRST), BUFFER_BYTES_MAX)
    const buffer = new Uint8Array(Math.max(usual, keyBytes))
    this.#buffers.push(buffer)
    this.#used = 0
    return buffer
  }

  #grow(): void {
    const entries = new Int32Array(2 * this.#entries.length)
    const slots = new Int32Array(2 * this.#slots.length)
    const mask = slots.length - 1
    entries.set(this.#entries)
    for (let number = 0; number < this.count; number++) {
      let slot = this.#field(number, HASH) & mask
      while (slots[slot] !== 0) slot = (slot + 1) & mask
      slots[slot] = number + 1
    }
    this.#entries = entries
    this.#slots = slots
  }
}

/** The shifts carry a change in the high bits down, which a multiplication alone never does. */
function hashOf(seed: number, bytes: Uint8Array, start: number, end: number): number {
  let hash = seed | 0
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ (bytes[at] as number), 0x5bd1e995)
    hash ^= hash >>> 15
  }
  return hash ^ (end - start)
}

/** Copies a byte range and returns its end in `to`. For short keys this is faster than `set`. */
function copy(to: Uint8Array, at: number, from: Uint8Array, start: number, end: number): number {
  const shift = at - start
  for (let place = start; place < end; place++) to[place + shift] = from[place] as number
  return end + shift
}
