import { assert } from '../../../../base/index.ts'
import { KeyIndex, PIECE_RECORDS, KeyIndexRecordBlock } from './key-index.ts'
import type { IndexedKeyVersion } from './key-version.ts'
import { OlderWrites } from './older-writes.ts'

/**
 * The index records of all keys, as numbers in a few large buffers. With an object per key, a
 * million keys caused garbage collection pauses of 100 ms. A key keeps its record number while it
 * is in the index.
 */
export class KeyRecords {
  readonly #pieces: (KeyIndexRecordBlock | undefined)[] = []
  readonly #older = new OlderWrites()
  /** Record numbers that can be reused. */
  readonly #free: number[] = []
  #next = 0

  /** Allocates an empty record and returns its number. */
  add(): number {
    const number = this.#free.pop() ?? this.#next++
    const piece = (this.#pieces[pieceOf(number)] ??= new KeyIndexRecordBlock(this.#older))
    piece.count += 1
    return number
  }

  /** Like {@link add}, with one write: `put`, or a delete if it is undefined. */
  addWrite(main: number, sub: number, put?: IndexedKeyVersion, valueBytes = 0): number {
    const number = this.add()
    const piece = this.#pieces[pieceOf(number)] as KeyIndexRecordBlock
    piece.place(number % PIECE_RECORDS, main, sub)
    piece.describe(number % PIECE_RECORDS, put, valueBytes)
    return number
  }

  at(number: number): KeyIndex {
    const piece = this.#pieces[pieceOf(number)]
    assert(piece !== undefined, 'a record that is there is asked for')
    return new KeyIndex(piece, number % PIECE_RECORDS)
  }

  /** Like `at(number).live` without the allocation, for scans. */
  isLive(number: number): boolean {
    return this.#pieces[pieceOf(number)]?.isLive(number % PIECE_RECORDS) === true
  }

  /** Frees a record, and its block once that is empty. */
  remove(number: number): void {
    const piece = this.#pieces[pieceOf(number)]
    assert(piece !== undefined, 'a record is removed once')
    piece.clear(number % PIECE_RECORDS)
    piece.count -= 1
    if (piece.count === 0) this.#pieces[pieceOf(number)] = undefined
    this.#free.push(number)
  }
}

function pieceOf(number: number): number {
  return Math.floor(number / PIECE_RECORDS)
}
