import type { Codec, Encodable } from '../../../proto/index.ts'

/**
 * The size of the first block. It is small because thousands of connections may write in one turn.
 */
const SMALL_BYTES = 4 * 1024
const LARGE_BYTES = 64 * 1024

/** The limit of each pool of reusable blocks. An idle connection holds no block. */
const POOL_BYTES_MAX = 2 * 1024 * 1024
const pools: ReadonlyMap<number, Buffer[]> = new Map([
  [SMALL_BYTES, []],
  [LARGE_BYTES, []],
])
const EMPTY = Buffer.alloc(0)

interface FilledOutputBlock {
  readonly block: Buffer
  readonly used: number
}

/** Releases a block. After an error it may still be in use, so it is not reused. */
type ReleaseOutputBlock = (error?: Error | null) => void

/** One socket's pending output, written in place into pooled blocks. */
export class OutputBuffer {
  #block: Buffer = EMPTY
  #used = 0
  /** Blocks before this one, and how far each is used. */
  #full: FilledOutputBlock[] = []
  #fullBytes = 0

  /** Bytes written and not yet taken away. */
  get length(): number {
    return this.#fullBytes + this.#used
  }

  byte(value: number): void {
    this.#reserve(1)
    this.#block[this.#used++] = value
  }

  uint32(value: number): void {
    this.#reserve(4)
    this.#block.writeUInt32BE(value, this.#used)
    this.#used += 4
  }

  /** A frame's head (RFC 9113, 4.1). */
  frameHead(length: number, type: number, flags: number, streamId: number): void {
    this.#reserve(9)
    const block = this.#block
    const at = this.#used
    block[at] = length >>> 16
    block[at + 1] = length >>> 8
    block[at + 2] = length
    block[at + 3] = type
    block[at + 4] = flags
    block[at + 5] = streamId >>> 24
    block[at + 6] = streamId >>> 16
    block[at + 7] = streamId >>> 8
    block[at + 8] = streamId
    this.#used = at + 9
  }

  latin1(text: string): void {
    this.#reserve(text.length)
    this.#used += this.#block.write(text, this.#used, 'latin1')
  }

  bytes(source: Uint8Array, start: number, end: number): void {
    if (end - start === source.length && this.#used + source.length <= this.#block.length) {
      this.#block.set(source, this.#used)
      this.#used += source.length
      return
    }
    for (let at = start; at < end;) {
      if (this.#used === this.#block.length) this.#next()
      const count = Math.min(end - at, this.#block.length - this.#used)
      this.#block.set(source.subarray(at, at + count), this.#used)
      this.#used += count
      at += count
    }
  }

  /**
   * Encodes a message after a gap of `headBytes` without committing it. The caller then writes the
   * header and calls `keepDraft`. Returns the length, or a negative number if the block is too
   * small.
   */
  draft<T>(codec: Codec<T>, message: Encodable<T>, headBytes: number): number {
    if (this.#block.length === 0) this.#next()
    const start = this.#used + headBytes
    const length = codec.encodeInto(message, this.#block, start) - start
    if (length >= 0 || this.#block.length !== SMALL_BYTES) return length
    this.#grow()
    return codec.encodeInto(message, this.#block, start) - start
  }

  /** Commits the drafted message, after its header has been written. */
  keepDraft(length: number): void {
    this.#used += length
  }

  /**
   * Starts a frame of up to `room` bytes and returns its offset. `endFrame` fills in the header.
   */
  beginFrame(room: number): number {
    this.#reserve(9 + room)
    const start = this.#used
    this.#used += 9
    return start
  }

  /** Fills in the head of the frame that began at `start`. */
  endFrame(start: number, type: number, flags: number, streamId: number): void {
    const end = this.#used
    this.#used = start
    this.frameHead(end - start - 9, type, flags, streamId)
    this.#used = end
  }

  /** Hands everything to `write`, which calls `free` once it needs the bytes no longer. */
  drain(write: (bytes: Buffer, free: ReleaseOutputBlock) => void): void {
    const written = this.#full
    if (this.#used > 0) {
      written.push({ block: this.#block, used: this.#used })
      this.#block = EMPTY
      this.#used = 0
    }
    if (written.length === 0) return
    this.#full = []
    this.#fullBytes = 0
    for (const { block, used } of written) {
      write(block.subarray(0, used), (error) => {
        if (!error) putBack(block)
      })
    }
  }

  /** Empties the buffer and returns a copy of its bytes. */
  take(): Buffer {
    const parts: Buffer[] = []
    this.drain((bytes, free) => {
      parts.push(Buffer.from(bytes))
      free()
    })
    return Buffer.concat(parts)
  }

  #reserve(count: number): void {
    if (this.#used + count > this.#block.length) this.#next(count)
  }

  #next(count = 0): void {
    if (this.#block.length === SMALL_BYTES && this.#used + count <= LARGE_BYTES) return this.#grow()
    if (this.#used > 0) {
      this.#full.push({ block: this.#block, used: this.#used })
      this.#fullBytes += this.#used
    }
    const isFirst = this.#full.length === 0 && count <= SMALL_BYTES
    this.#block = takeBlock(isFirst ? SMALL_BYTES : Math.max(count, LARGE_BYTES))
    this.#used = 0
  }

  /** Moves the contents to a large block, so that they still leave in one write. */
  #grow(): void {
    const small = this.#block
    this.#block = takeBlock(LARGE_BYTES)
    this.#block.set(small.subarray(0, this.#used))
    putBack(small)
  }
}

function takeBlock(bytes: number): Buffer {
  return pools.get(bytes)?.pop() ?? Buffer.allocUnsafeSlow(bytes)
}

function putBack(block: Buffer): void {
  const pool = pools.get(block.length)
  if (pool !== undefined && pool.length * block.length < POOL_BYTES_MAX) pool.push(block)
}
