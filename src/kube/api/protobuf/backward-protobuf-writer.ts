const SMALLEST = 4096
/** A loop copies up to this many bytes faster than a call into the engine. */
const SHORT = 64

/**
 * Writes protobuf back to front. A nested message is complete before its length prefix is written,
 * so no sizing pass is needed. One writer is reused for all objects.
 */
export class BackwardProtobufWriter {
  #bytes = Buffer.allocUnsafeSlow(SMALLEST)
  #at = SMALLEST

  /** The number of bytes written so far. */
  get size(): number {
    return this.#bytes.length - this.#at
  }

  /** Returns a copy of the output, and resets the writer. */
  take(): Uint8Array {
    const written = this.since(0)
    this.clear()
    return written
  }

  /** A copy of the output since `size` was `from`. */
  since(from: number): Uint8Array {
    return new Uint8Array(this.#bytes.subarray(this.#at, this.#bytes.length - from))
  }

  /** Discards the output. */
  clear(): void {
    // Do not retain a large buffer for the small objects that follow.
    if (this.#bytes.length > 1 << 20) this.#bytes = Buffer.allocUnsafeSlow(SMALLEST)
    this.#at = this.#bytes.length
  }

  /** Writes a tag, `number << 3 | type`. Call it after writing the field's value. */
  tag(tag: number): void {
    this.varint(tag)
  }

  /** Writes the length of the output since `size` was `from`. */
  length(from: number): void {
    this.varint(this.size - from)
  }

  varint(value: number): void {
    if (value < 0 || value > 0x7f) return this.#wideVarint(value)
    if (this.#at === 0) this.#grow(1)
    this.#bytes[--this.#at] = value
  }

  #wideVarint(value: number): void {
    if (value < 0 || value > 0x7fff_ffff) return this.longVarint(BigInt(value))
    let size = 1
    for (let rest = value >>> 7; rest > 0; rest >>>= 7) size++
    let at = this.#reserve(size)
    let rest = value
    for (; size > 1; size--) {
      this.#bytes[at++] = (rest & 0x7f) | 0x80
      rest >>>= 7
    }
    this.#bytes[at] = rest
  }

  float64(value: number): void {
    const at = this.#reserve(8)
    this.#bytes.writeDoubleLE(value, at)
  }

  /** Writes a length-prefixed string. */
  text(value: string): void {
    const size = Buffer.byteLength(value)
    const at = this.#reserve(size)
    this.#bytes.write(value, at, size, 'utf8')
    this.varint(size)
  }

  /** Writes length-prefixed bytes. */
  bytes(value: Uint8Array): void {
    this.range(value, 0, value.length)
  }

  /** Writes the bytes at `[start, end)` with their length. */
  range(source: Uint8Array, start: number, end: number): void {
    this.raw(source, start, end)
    this.varint(end - start)
  }

  /** Writes the bytes at `[start, end)` as they are. */
  raw(source: Uint8Array, start: number, end: number): void {
    let to = this.#reserve(end - start)
    const bytes = this.#bytes
    if (end - start > SHORT) bytes.set(source.subarray(start, end), to)
    else for (let at = start; at < end; at++) bytes[to++] = source[at] ?? 0
  }

  longVarint(value: bigint): void {
    const bytes: number[] = []
    for (let rest = BigInt.asUintN(64, value); ; rest >>= 7n) {
      const low = Number(rest & 0x7fn)
      if (rest < 0x80n) {
        bytes.push(low)
        break
      }
      bytes.push(low | 0x80)
    }
    const at = this.#reserve(bytes.length)
    this.#bytes.set(bytes, at)
  }

  /** Reserves space before the output and returns its offset. May replace the buffer. */
  #reserve(size: number): number {
    if (size > this.#at) this.#grow(size)
    this.#at -= size
    return this.#at
  }

  #grow(size: number): void {
    const old = this.#bytes
    const written = old.length - this.#at
    const longer = Buffer.allocUnsafeSlow(Math.max(2 * old.length, written + size))
    old.copy(longer, longer.length - written, this.#at)
    this.#at = longer.length - written
    this.#bytes = longer
  }
}
