import { Flag, FrameType } from './frames.ts'
import type { OutputBuffer } from './output-buffer.ts'

/** Pings this close together mark a busy connection. An acknowledgement waits at most as long. */
const BUSY_MS = 100

/**
 * Acknowledges one connection's pings. Go's client pings after each reply, to estimate bandwidth.
 * On a busy connection the acknowledgement leaves with the next reply, which saves a write. It
 * comes after that reply, which therefore causes no new ping.
 */
export class PingAcks {
  readonly #out: OutputBuffer
  readonly #flushSoon: () => void
  /** The halves of the payload that is not acknowledged yet. */
  #high = 0
  #low = 0
  #isOwed = false
  #pingedAt = -Infinity
  #timer: NodeJS.Timeout | undefined

  constructor(out: OutputBuffer, flushSoon: () => void) {
    this.#out = out
    this.#flushSoon = flushSoon
  }

  /** Takes a ping whose payload is at `start`. */
  pinged(bytes: Buffer, start: number): void {
    const now = performance.now()
    const mayWait = !this.#isOwed && now - this.#pingedAt < BUSY_MS
    this.write()
    this.#pingedAt = now
    this.#high = bytes.readUInt32BE(start)
    this.#low = bytes.readUInt32BE(start + 4)
    this.#isOwed = true
    if (!mayWait) return this.#flushSoon()
    this.#timer ??= setTimeout(() => this.#isOwed && this.#flushSoon(), BUSY_MS).unref()
    this.#timer.refresh()
  }

  /** Appends the acknowledgement that is owed, if any. Call it before each flush. */
  write(): void {
    if (!this.#isOwed) return
    this.#isOwed = false
    this.#out.frameHead(8, FrameType.ping, Flag.ack, 0)
    this.#out.uint32(this.#high)
    this.#out.uint32(this.#low)
  }
}
