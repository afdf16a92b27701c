import type { Socket } from 'node:net'
import { Transform, type TransformCallback } from 'node:stream'

const HEADER_BYTES = 8
/** The first word of a ping of SPDY/3, and the size of the frame. */
const PING = 0x80_03_00_06
const PING_BYTES = 12
/** How long the runtime must have had nothing to send. */
const QUIET_MS = 200
/** kubectl sends a ping only when the last one has been answered. */
const HELD_MAX = 100

/**
 * Passes a client's SPDY frames on, but holds its pings while the runtime has output. The runtime
 * closes its socket as soon as the kernel has taken the last byte. A ping would then cause a reset,
 * which drops what a slow reader has left in that socket. The output keeps the connection alive.
 */
export class SpdyPingDelayer extends Transform {
  readonly #runtime: Socket
  readonly #held: Buffer[] = []
  /** The start of a frame, too short to be judged. */
  #start: Buffer = Buffer.alloc(0)
  /** The bytes that the frame being passed on still lacks. */
  #missing = 0
  #timer: NodeJS.Timeout | undefined

  constructor(runtime: Socket) {
    super()
    this.#runtime = runtime
  }

  override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
    let bytes = this.#start.length === 0 ? chunk : Buffer.concat([this.#start, chunk])
    while (bytes.length > 0) {
      if (this.#missing === 0) {
        if (bytes.length < HEADER_BYTES) break
        const size = HEADER_BYTES + bytes.readUIntBE(5, 3)
        if (bytes.readUInt32BE(0) === PING && size === PING_BYTES) {
          if (bytes.length < size) break
          this.#hold(Buffer.from(bytes.subarray(0, size)))
          bytes = bytes.subarray(size)
          continue
        }
        this.#missing = size
      }
      const part = bytes.subarray(0, this.#missing)
      this.#missing -= part.length
      bytes = bytes.subarray(part.length)
      this.push(part)
    }
    this.#start = bytes
    done()
  }

  #hold(ping: Buffer): void {
    if (this.#held.length < HELD_MAX) this.#held.push(ping)
    if (this.#timer === undefined) this.#releaseWhenQuiet()
  }

  #releaseWhenQuiet(): void {
    const { bytesRead } = this.#runtime
    const wasReading = !this.#runtime.isPaused()
    this.#timer = setTimeout(() => {
      if (!this.writable) return
      const isQuiet = wasReading && this.#runtime.bytesRead === bytesRead
      if (!isQuiet || this.#missing > 0) return this.#releaseWhenQuiet()
      this.#timer = undefined
      this.push(Buffer.concat(this.#held.splice(0)))
    }, QUIET_MS).unref()
  }
}
