import { assert, Rooms } from '../../../base/index.ts'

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
  readonly #rooms = new Rooms(WRITE_BYTES)

  mainAt(list: number, at: number): number {
    return this.#numberAt(list, at * 2)
  }

  restAt(list: number, at: number): number {
    return this.#numberAt(list, at * 2 + 1)
  }

  /** Appends to a list of `length` writes (`list` is ignored if 0). Returns its new allocation. */
  append(list: number, length: number, main: number, rest: number): number {
    const room = length === 0 ? this.#rooms.take(1) : this.#fit(list, length, 0, length + 1)
    const { doubles } = this.#rooms.pieceOf(room)
    const at = this.#rooms.startOf(room) / 8 + length * 2
    doubles[at] = main
    doubles[at + 1] = rest
    return room
  }

  /** Removes the first `gone` writes of a list of `length`. Returns its new allocation. */
  forget(list: number, length: number, gone: number): number {
    if (gone < length) return this.#fit(list, length, gone, length - gone)
    if (length > 0) this.#rooms.give(list, roomFor(length))
    return 0
  }

  /** Resizes a list for `wanted` writes, and drops the writes before `from`. */
  #fit(list: number, length: number, from: number, wanted: number): number {
    const units = roomFor(length)
    const unitsWanted = roomFor(wanted)
    if (units === unitsWanted && from === 0) return list
    const rooms = this.#rooms
    const start = rooms.startOf(list) / 8
    const kept = rooms.pieceOf(list).doubles.subarray(start + from * 2, start + length * 2)
    const room = units === unitsWanted ? list : rooms.take(unitsWanted)
    rooms.pieceOf(room).doubles.set(kept, rooms.startOf(room) / 8)
    if (room !== list) rooms.give(list, units)
    return room
  }

  #numberAt(list: number, at: number): number {
    const number = this.#rooms.pieceOf(list).doubles[this.#rooms.startOf(list) / 8 + at]
    assert(number !== undefined, 'a place is in the history of its key')
    return number
  }
}

function roomFor(length: number): number {
  return length <= 1 ? 1 : 2 << (31 - Math.clz32(length - 1))
}
