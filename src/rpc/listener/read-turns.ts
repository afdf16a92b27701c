import { Fifo } from '../../base/index.ts'

/** One turn of the event loop reads for as long as all else in it takes, within these bounds. */
const TURN_MS_MIN = 10
const TURN_MS_MAX = 30
/** What is a lot. Less costs no look at the clock, and no turn more than there would be. */
const LOT_BYTES = 64 * 1024

/** Who takes what comes from one side. */
export interface TurnReader<Chunk> {
  read(chunk: Chunk): void
  /** Has more wait where it comes from, as far as that can be, until `resume`. */
  pause(): void
  resume(): void
}

interface Piece<Chunk> {
  readonly reader: TurnReader<Chunk>
  readonly chunk: Chunk
}

/**
 * Shares the event loop between all connections of a server and everything else. Node reads all
 * that has come before anything else has its turn: of a flood that is seconds, in which a member
 * says nothing to its peers and loses its leadership. So what comes when the time of a turn is over
 * waits for the next one, in its order, and nothing more is taken from there until then.
 */
export class ReadTurns<Chunk> {
  readonly #waiting = new Fifo<Piece<Chunk>>()
  #bytes = 0
  /** When the time of this turn is over; undefined while there was not a lot to read in it. */
  #end: number | undefined

  /** Gives the chunk, of so many bytes, to its reader, at once where there is time. */
  read(reader: TurnReader<Chunk>, chunk: Chunk, bytes: number): void {
    if (this.#end === undefined) {
      this.#bytes += bytes
      if (this.#bytes > LOT_BYTES) this.#begin(TURN_MS_MIN)
    } else if (this.#waiting.length > 0 || performance.now() >= this.#end) {
      reader.pause()
      return this.#waiting.push({ reader, chunk })
    }
    reader.read(chunk)
  }

  #begin(ms: number): void {
    this.#bytes = 0
    this.#end = performance.now() + Math.min(Math.max(ms, TURN_MS_MIN), TURN_MS_MAX)
    setImmediate(() => this.#next())
  }

  #next(): void {
    const end = this.#end ?? 0
    this.#end = undefined
    if (this.#waiting.length === 0) return
    this.#begin(performance.now() - end)
    while (this.#waiting.length > 0 && performance.now() < (this.#end ?? 0)) {
      const piece = this.#waiting.shift()
      piece?.reader.read(piece.chunk)
      piece?.reader.resume()
    }
  }
}
