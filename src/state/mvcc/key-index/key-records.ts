import { assert } from '../../../base/index.ts'
import { KeyIndex, PIECE_RECORDS, RecordPiece } from './key-index.ts'
import type { KeyVersion } from './key-version.ts'
import { OlderWrites } from './older-writes.ts'

/**
 * What the index has of all keys. They are numbers in a few large pieces of memory: as an object a
 * key, a million of them held up everything for a tenth of a second whenever the collector looked
 * at them. A key has the number of its record as long as it is here.
 */
export class KeyRecords {
  readonly #pieces: (RecordPiece | undefined)[] = []
  readonly #older = new OlderWrites()
  /** Numbers that were given back. */
  readonly #free: number[] = []
  #next = 0

  /** Makes a record, which has no write yet, and answers its number. */
  add(): number {
    const number = this.#free.pop() ?? this.#next++
    const piece = (this.#pieces[pieceOf(number)] ??= new RecordPiece(this.#older))
    piece.count += 1
    return number
  }

  /** The same for one whose only write, as far as is known, is this put; without one, a delete. */
  addWrite(main: number, sub: number, put?: KeyVersion, valueBytes = 0): number {
    const number = this.add()
    const piece = this.#pieces[pieceOf(number)] as RecordPiece
    piece.place(number % PIECE_RECORDS, main, sub)
    piece.describe(number % PIECE_RECORDS, put, valueBytes)
    return number
  }

  at(number: number): KeyIndex {
    const piece = this.#pieces[pieceOf(number)]
    assert(piece !== undefined, 'a record that is there is asked for')
    return new KeyIndex(piece, number % PIECE_RECORDS)
  }

  /** The same as of `at`, for who goes through many. */
  isLive(number: number): boolean {
    return this.#pieces[pieceOf(number)]?.isLive(number % PIECE_RECORDS) === true
  }

  /** A piece without records is given back, too. */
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
