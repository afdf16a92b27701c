import { randomInt } from 'node:crypto'
import type { Http2Stream } from './http2-stream.ts'

const PLACES_FIRST = 16
/** A random seed keeps a peer from choosing ids that collide. */
const SEED = randomInt(2 ** 32)

/**
 * One connection's open streams by id, in a hash table with linear probing. A Map would reallocate
 * its table as streams come and go. Once V8 has promoted an old table, that table keeps every later
 * one alive, with its streams.
 */
export class StreamTable<S extends Http2Stream> {
  #places: (S | undefined)[] = emptyPlaces(PLACES_FIRST)
  #size = 0

  get size(): number {
    return this.#size
  }

  get(id: number): S | undefined {
    return this.#places[this.#placeOf(id)]
  }

  /** Adds a stream whose id is not in the table. */
  add(stream: S): void {
    if (this.#size >= this.#places.length / 2) this.#grow()
    this.#places[this.#placeOf(stream.id)] = stream
    this.#size += 1
  }

  delete(id: number): void {
    const mask = this.#places.length - 1
    let hole = this.#placeOf(id)
    if (this.#places[hole] === undefined) return
    this.#size -= 1
    // Backward-shift deletion: an entry whose probe path crosses the hole moves into it.
    for (let at = (hole + 1) & mask; ; at = (at + 1) & mask) {
      const next = this.#places[at]
      if (next === undefined) break
      if (((at - spread(next.id)) & mask) < ((at - hole) & mask)) continue
      this.#places[hole] = next
      hole = at
    }
    this.#places[hole] = undefined
  }

  clear(): void {
    this.#places = emptyPlaces(PLACES_FIRST)
    this.#size = 0
  }

  /** An unordered copy, which is safe to iterate while the table changes. */
  values(): S[] {
    return this.#places.filter((stream) => stream !== undefined)
  }

  /** Where the stream is, or would be put. */
  #placeOf(id: number): number {
    const mask = this.#places.length - 1
    let at = spread(id) & mask
    for (let stream = this.#places[at]; stream !== undefined; stream = this.#places[at]) {
      if (stream.id === id) break
      at = (at + 1) & mask
    }
    return at
  }

  #grow(): void {
    const streams = this.values()
    this.#places = emptyPlaces(this.#places.length * 2)
    for (const stream of streams) this.#places[this.#placeOf(stream.id)] = stream
  }
}

/**
 * Mixes an id with MurmurHash3's finalizer. Sequential ids would otherwise form one long cluster
 * and make probes slow.
 */
function spread(id: number): number {
  let mixed = id ^ SEED
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return mixed ^ (mixed >>> 16)
}

/** `count` is a power of two. The array is filled so that V8 does not treat it as holey. */
function emptyPlaces<S>(count: number): (S | undefined)[] {
  return Array.from({ length: count }, () => undefined)
}
