import { assert, Arena } from '../../../../base/index.ts'

/** Two numbers of 8 bytes. */
const WRITE_BYTES = 16

/**
 * Lists of history positions, oldest first: pairs of main and `rest`, which is `2 * sub`, plus 1
 * for a delete. Plain arrays cost the garbage collector two objects for each rewritten key.
 *
 * A list is identified by its allocation, which moves as it grows. The caller tracks its length;
 * its capacity is the next power of two.
 */
export class OlderWrites {
  readonly #arena = new Arena(WRITE_BYTES)

  mainAt(list: number, at: number): number {
    return this.#numberAt(list, at * 2)
  }

  restAt(list: number, at: number): number {
    return this.#numberAt(list, at * 2 + 1)
  }

  /** Appends to a list of `length` writes (`list` is ignored if 0). Returns its new allocation. */
  append(list: number, length: number, main: number, rest: number): number {
    const block = length === 0 ? this.#arena.take(1) : this.#fit(list, length, 0, length + 1)
    const { doubles } = this.#arena.pieceOf(block)
    const at = this.#arena.startOf(block) / 8 + length * 2
    doubles[at] = main
    doubles[at + 1] = rest
    return block
  }

  /** Removes the first `gone` writes of a list of `length`. Returns its new allocation. */
  forget(list: number, length: number, gone: number): number {
    if (gone < length) return this.#fit(list, length, gone, length - gone)
    if (length > 0) this.#arena.give(list, capacityFor(length))
    return 0
  }

  /** Resizes a list for `wanted` writes, and drops the writes before `from`. */
  #fit(list: number, length: number, from: number, wanted: number): number {
    const units = capacityFor(length)
    const unitsWanted = capacityFor(wanted)
    if (units === unitsWanted && from === 0) return list
    const arena = this.#arena
    const start = arena.startOf(list) / 8
    const kept = arena.pieceOf(list).doubles.subarray(start + from * 2, start + length * 2)
    const block = units === unitsWanted ? list : arena.take(unitsWanted)
    arena.pieceOf(block).doubles.set(kept, arena.startOf(block) / 8)
    if (block !== list) arena.give(list, units)
    return block
  }

  #numberAt(list: number, at: number): number {
    const number = this.#arena.pieceOf(list).doubles[this.#arena.startOf(list) / 8 + at]
    assert(number !== undefined, 'a place is in the history of its key')
    return number
  }
}

function capacityFor(length: number): number {
  return length <= 1 ? 1 : 2 << (31 - Math.clz32(length - 1))
}
