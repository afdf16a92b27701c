const SMALLEST = 4096

/**
 * Writes protobuf from its end to its beginning: a nested message's length is known once the
 * message is there, so nothing is counted beforehand. One writer serves all objects in turn.
 */
export class BackWriter {
  #bytes = Buffer.allocUnsafeSlow(SMALLEST)
  #at = SMALLEST

  /** Where it stands, counted from the end: what was written meanwhile is the difference. */
  get size(): number {
    return this.#bytes.length - this.#at
  }

  /** All that was written, as a copy; the next object begins. */
  take(): Uint8Array {
    const written = Uint8Array.prototype.slice.call(this.#bytes, this.#at)
    // A large object's room is not kept for the small ones after it.
    if (this.#bytes.length > 1 << 20) this.#bytes = Buffer.allocUnsafeSlow(SMALLEST)
    this.#at = this.#bytes.length
    return written
  }

  /** A field's number and wire type, `number << 3 | type`: after its value, since it is before. */
  tag(tag: number): void {
    this.varint(tag)
  }

  /** The length of all since `size` was `from`. */
  length(from: number): void {
    this.varint(this.size - from)
  }

  varint(value: number): void {
    if (value < 0 || value > 0x7fff_ffff) return this.#longVarint(BigInt(value))
    let size = 1
    for (let rest = value >>> 7; rest > 0; rest >>>= 7) size++
    let at = this.#room(size)
    let rest = value
    for (; size > 1; size--) {
      this.#bytes[at++] = (rest & 0x7f) | 0x80
      rest >>>= 7
    }
    this.#bytes[at] = rest
  }

  float64(value: number): void {
    const at = this.#room(8)
    this.#bytes.writeDoubleLE(value, at)
  }

  /** A text with its length in front. */
  text(value: string): void {
    const size = Buffer.byteLength(value)
    const at = this.#room(size)
    this.#bytes.write(value, at, size, 'utf8')
    this.varint(size)
  }

  /** Bytes with their length in front. */
  bytes(value: Uint8Array): void {
    const at = this.#room(value.length)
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
    const at = this.#room(bytes.length)
    this.#bytes.set(bytes, at)
  }

  /** Makes room before what is written, and says where it begins. The block may be another then. */
  #room(size: number): number {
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
