import type { LoadedKeys } from './loaded-keys.ts'

/** So few keys are sorted by comparing them. */
const FEW_KEYS = 12
/** A key has one of 256 bytes at a depth, or has ended before it. */
const DIGITS = 257
/** The keys that one step handles, in about a millisecond. */
const STEP_KEYS = 4096

/** A part of the order whose keys have the same first `depth` bytes. */
interface UnsortedPart {
  readonly from: number
  readonly to: number
  readonly depth: number
}

/**
 * A radix sort of loaded keys, in steps. It reads each byte that tells two keys apart about once,
 * where comparisons would read a long common prefix again and again.
 */
export class KeySorter {
  readonly #keys: LoadedKeys
  /** The keys' numbers. */
  readonly #order: Int32Array
  readonly #spare: Int32Array
  readonly #digits: Uint16Array
  readonly #counts = new Int32Array(DIGITS)
  /** The leftmost part is last. */
  readonly #unsorted: UnsortedPart[]

  constructor(keys: LoadedKeys) {
    this.#keys = keys
    this.#order = new Int32Array(keys.count)
    this.#spare = new Int32Array(keys.count)
    this.#digits = new Uint16Array(keys.count)
    for (let number = 0; number < keys.count; number++) this.#order[number] = number
    this.#unsorted = [{ from: 0, to: keys.count, depth: 0 }]
  }

  /** Each step yields the numbers of the next keys in order, if any, valid until the next step. */
  *steps(): Generator<Int32Array | undefined, void, void> {
    let done = 0
    for (let part = this.#unsorted.pop(); part !== undefined; part = this.#unsorted.pop()) {
      for (; part.from - done >= STEP_KEYS; done += STEP_KEYS) {
        yield this.#order.subarray(done, done + STEP_KEYS)
      }
      if (part.to - part.from <= FEW_KEYS) this.#sortFew(part)
      else yield* this.#split(part)
    }
    for (; done < this.#order.length; done += STEP_KEYS) {
      yield this.#order.subarray(done, done + STEP_KEYS)
    }
  }

  /** Orders a part by the first byte in which its keys differ. */
  *#split({ from, to, depth: known }: UnsortedPart): Generator<undefined, void, void> {
    let depth = Infinity
    for (let at = from; at < to && depth > known; at += STEP_KEYS) {
      if (at > from) yield
      depth = this.#sharedDepth(from, at, Math.min(at + STEP_KEYS, to), known, depth)
    }
    this.#counts.fill(0)
    for (let at = from; at < to; at += STEP_KEYS) {
      if (at > from) yield
      this.#count(at, Math.min(at + STEP_KEYS, to), depth)
    }
    this.#noteParts(to, depth + 1)
    for (let at = from; at < to; at += STEP_KEYS) {
      if (at > from) yield
      this.#distribute(at, Math.min(at + STEP_KEYS, to))
    }
    this.#order.set(this.#spare.subarray(from, to), from)
  }

  /** The length of the prefix that these keys share with the one at `first`, within bounds. */
  #sharedDepth(first: number, from: number, to: number, least: number, most: number): number {
    const order = this.#order
    let depth = most
    for (let at = from; at < to && depth > least; at++) {
      depth = this.#keys.sharedDepth(order[first] as number, order[at] as number, least, depth)
    }
    return depth
  }

  #count(from: number, to: number, depth: number): void {
    const counts = this.#counts
    for (let at = from; at < to; at++) {
      const digit = this.#keys.byteAt(this.#order[at] as number, depth) + 1
      this.#digits[at] = digit
      counts[digit] = (counts[digit] as number) + 1
    }
  }

  /** Turns each count into the place of its first key. Of distinct keys, one at most ends. */
  #noteParts(end: number, depth: number): void {
    const counts = this.#counts
    for (let digit = DIGITS - 1, to = end; digit >= 0; digit--) {
      const from = to - (counts[digit] as number)
      if (to - from > 1) this.#unsorted.push({ from, to, depth })
      counts[digit] = to = from
    }
  }

  #distribute(from: number, to: number): void {
    const places = this.#counts
    for (let at = from; at < to; at++) {
      const digit = this.#digits[at] as number
      const place = places[digit] as number
      this.#spare[place] = this.#order[at] as number
      places[digit] = place + 1
    }
  }

  #sortFew({ from, to, depth }: UnsortedPart): void {
    const order = this.#order
    for (let next = from + 1; next < to; next++) {
      const number = order[next] as number
      let at = next
      for (; at > from && this.#isBefore(number, order[at - 1] as number, depth); at--) {
        order[at] = order[at - 1] as number
      }
      order[at] = number
    }
  }

  #isBefore(first: number, second: number, known: number): boolean {
    const depth = this.#keys.sharedDepth(first, second, known, Infinity)
    return this.#keys.byteAt(first, depth) < this.#keys.byteAt(second, depth)
  }
}
