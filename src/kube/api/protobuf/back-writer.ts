const SMALLEST = 4096

/**
 * Writes protobuf back to front. A nested message is complete before its length prefix is written,
 * so no sizing pass is needed. One writer is reused for all objects.
 */
export class BackWriter {
  #bytes = Buffer.allocUnsafeSlow(SMALLEST)
  #at = SMALLEST

  /** The number of bytes written so far. */
  get size(): number {
    return this.#bytes.length - this.#at
  }

  /** Returns a copy of the output, and resets the writer. */
  take(): Uint8Array {
    const written = Uint8Array.prototype.slice.call(this.#bytes, this.#at)
    // Do not retain a large buffer for the small objects that follow.
    if (this.#bytes.length > 1 << 20) this.#bytes = Buffer.allocUnsafeSlow(SMALLEST)
    this.#at = this.#bytes.length
    return written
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
    if (value < 0 || value > 0x7fff_ffff) return this.#longVarint(BigInt(value))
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
    const at = this.#reserve(value.length)
    this.#bytes.set(value, at)
    this.varint(value.length)
  }

  #longVarint(value: bigint): void {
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
