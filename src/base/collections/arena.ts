/** Units in a shared piece; who needs more has one of his own. */
const PIECE_UNITS = 4096

/** A piece of memory, seen as numbers of three kinds. */
export class MemoryPiece {
  readonly doubles: Float64Array
  readonly words: Uint32Array
  readonly bytes: Uint8Array

  constructor(bytes: number) {
    this.doubles = new Float64Array(bytes / 8)
    this.words = new Uint32Array(this.doubles.buffer)
    this.bytes = new Uint8Array(this.doubles.buffer)
  }
}

const NO_MEMORY = new MemoryPiece(0)

/**
 * Room for a great many small things in a few large pieces of memory, which the collector does not
 * look into. Rooms are counted in units of `unitBytes`, a multiple of 8, and known by the number of
 * their first; who takes one gives it back.
 */
export class Rooms {
  readonly #unitBytes: number
  readonly #pieces: MemoryPiece[] = []
  /** Those that were given back, by their size. */
  readonly #free = new Map<number, number[]>()
  /** Where the newest shared piece goes on; at a multiple of a piece it is full. */
  #next = 0

  constructor(unitBytes: number) {
    this.#unitBytes = unitBytes
  }

  /** Whatever was in it before is still there. */
  take(units: number): number {
    const free = this.#free.get(units)?.pop()
    if (units > PIECE_UNITS) {
      const room = free ?? this.#pieces.length * PIECE_UNITS
      this.#pieces[room / PIECE_UNITS] = new MemoryPiece(units * this.#unitBytes)
      return room
    }
    return free ?? this.#takeNext(units)
  }

  give(room: number, units: number): void {
    if (units > PIECE_UNITS) this.#pieces[room / PIECE_UNITS] = NO_MEMORY
    const free = this.#free.get(units)
    if (free === undefined) this.#free.set(units, [room])
    else free.push(room)
  }

  pieceOf(room: number): MemoryPiece {
    return this.#pieces[Math.floor(room / PIECE_UNITS)] as MemoryPiece
  }

  /** At which byte of its piece a room begins. */
  startOf(room: number): number {
    return (room % PIECE_UNITS) * this.#unitBytes
  }

  #takeNext(units: number): number {
    // What is left of a piece is given in parts that others may ask for: powers of two.
    for (let used = 0; (used = this.#next % PIECE_UNITS) > PIECE_UNITS - units;) {
      const part = used & -used
      this.give(this.#next, part)
      this.#next += part
    }
    if (this.#next % PIECE_UNITS === 0) {
      this.#next = this.#pieces.length * PIECE_UNITS
      this.#pieces.push(new MemoryPiece(PIECE_UNITS * this.#unitBytes))
    }
    const room = this.#next
    this.#next += units
    return room
  }
}
