import { FairQueue, UNKNOWN_CLIENT, type ClientPath } from '../../base/index.ts'

/** How much input a turn of the event loop takes. */
interface InputTurn {
  /** A turn's read time matches the time that its other work took, within these bounds. */
  readonly msMin: number
  readonly msMax: number
  /** Timing starts after this many bytes, so light traffic costs no clock reads or extra turns. */
  readonly untimedBytes: number
}

const LONG_TURN: InputTurn = { msMin: 10, msMax: 30, untimedBytes: 64 * 1024 }
const SHORT_TURN: InputTurn = { msMin: 1, msMax: 2, untimedBytes: 32 * 1024 }
/** After its time is up, a turn still takes so many chunks that are shorter than this. */
const SMALL_CHUNKS = 16
const SMALL_BYTES = 512
/** Parsing costs more per byte than the other work that `FairQueue` measures in bytes. */
const BYTE_COST = 4

/** Consumes the input of one source. */
export interface ScheduledInputReader {
  read(chunk: Buffer): void
  /** Pauses the source, if possible, until `resume`. */
  pause(): void
  resume(): void
  /** Whose input it is. Without this, sources are served in the order of arrival. */
  client?(): ClientPath
}

/**
 * Limits the time per event loop turn that a server spends on input. Node reads all available data
 * before it runs anything else. Under a flood that takes seconds, in which a leader sends no
 * heartbeats and loses its leadership. Input that arrives after the time is up waits for its
 * client's turn, and its source is paused.
 */
export class InputReadScheduler {
  readonly #isShared: () => boolean
  /** One turn for each waiting chunk. A reader's client may change, so its chunks wait apart. */
  readonly #turns = new FairQueue<{
    readonly reader: ScheduledInputReader
    readonly cost: number
  }>()
  readonly #chunks = new Map<ScheduledInputReader, Buffer[]>()
  #bytes = 0
  #smallChunksLeft = 0
  /** The end of this turn's read time. Undefined until its untimed bytes have been read. */
  #end: number | undefined

  /** Turns are short while `isShared` says that a light client needs that. */
  constructor(isShared: () => boolean = () => false) {
    this.#isShared = isShared
  }

  /** Passes a chunk to its reader, or queues it if this turn's time is up. */
  read(reader: ScheduledInputReader, chunk: Buffer): void {
    if (this.#end === undefined) {
      this.#bytes += chunk.length
      if (this.#bytes > this.#turn.untimedBytes) this.#begin(0)
    } else if (this.#turns.length > 0 || performance.now() >= this.#end) {
      const isSmall = chunk.length < SMALL_BYTES && !this.#chunks.has(reader)
      if (!isSmall || this.#smallChunksLeft-- <= 0) return this.#queue(reader, chunk)
    }
    reader.read(chunk)
  }

  get #turn(): InputTurn {
    return this.#isShared() ? SHORT_TURN : LONG_TURN
  }

  #queue(reader: ScheduledInputReader, chunk: Buffer): void {
    reader.pause()
    const chunks = this.#chunks.get(reader) ?? []
    // All connections read into one buffer, so a chunk that waits needs a copy.
    chunks.push(Buffer.from(chunk))
    this.#chunks.set(reader, chunks)
    const cost = (SMALL_BYTES + chunk.length) * BYTE_COST
    this.#turns.push(reader.client?.() ?? UNKNOWN_CLIENT, { reader, cost })
  }

  #begin(ms: number): void {
    const { msMin, msMax } = this.#turn
    this.#bytes = 0
    this.#smallChunksLeft = SMALL_CHUNKS
    this.#end = performance.now() + Math.min(Math.max(ms, msMin), msMax)
    setImmediate(() => this.#next())
  }

  #next(): void {
    const end = this.#end ?? 0
    this.#end = undefined
    if (this.#turns.length === 0) return
    this.#begin(performance.now() - end)
    do {
      const reader = this.#turns.shift()?.reader
      if (reader === undefined) return
      this.#readOldest(reader)
    } while (performance.now() < (this.#end ?? 0))
  }

  #readOldest(reader: ScheduledInputReader): void {
    const chunks = this.#chunks.get(reader) ?? []
    const chunk = chunks.shift()
    if (chunks.length === 0) this.#chunks.delete(reader)
    if (chunk !== undefined) reader.read(chunk)
    if (chunks.length === 0) reader.resume()
  }
}
