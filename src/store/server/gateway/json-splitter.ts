const QUOTE = 0x22
const BACKSLASH = 0x5c

/**
 * Splits a byte stream into consecutive JSON values. It tracks only brackets, quotes and
 * whitespace; the parser validates each value.
 */
export class JsonSplitter {
  /** The chunks of the current value, with any whitespace before it. */
  #parts: Buffer[] = []
  #begun = false
  #depth = 0
  #quoted = false
  #escaped = false

  /** Whether the input so far ends inside an object, array or string. */
  get within(): boolean {
    return this.#depth > 0 || this.#quoted
  }

  /** Consumes a chunk, and returns the values that it completes. */
  push(chunk: Buffer): readonly Buffer[] {
    const values: Buffer[] = []
    let start = 0
    for (let at = 0; at < chunk.length; at++) {
      if (!this.#ends(chunk[at] ?? 0)) continue
      values.push(this.#take(chunk.subarray(start, at + 1)))
      start = at + 1
    }
    if (start < chunk.length) this.#parts.push(chunk.subarray(start))
    return values
  }

  /** Ends the input. Returns a last value that had no delimiter, such as a number. */
  end(): Buffer | undefined {
    return this.#begun ? this.#take(Buffer.alloc(0)) : undefined
  }

  /** Whether a value ends with this byte. */
  #ends(byte: number): boolean {
    if (this.#quoted) {
      if (this.#escaped) this.#escaped = false
      else if (byte === BACKSLASH) this.#escaped = true
      else if (byte === QUOTE) {
        this.#quoted = false
        return this.#depth === 0
      }
      return false
    }
    if (isSpace(byte)) return this.#begun && this.#depth === 0
    this.#begun = true
    if (byte === QUOTE) this.#quoted = true
    else if (isOpening(byte)) this.#depth += 1
    else if (isClosing(byte)) {
      this.#depth -= 1
      return this.#depth <= 0
    }
    return false
  }

  #take(end: Buffer): Buffer {
    const bytes = this.#parts.length === 0 ? end : Buffer.concat([...this.#parts, end])
    this.#parts = []
    this.#begun = false
    this.#depth = 0
    return bytes
  }
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || (byte >= 0x09 && byte <= 0x0d)
}

function isOpening(byte: number): boolean {
  return byte === 0x7b || byte === 0x5b
}

function isClosing(byte: number): boolean {
  return byte === 0x7d || byte === 0x5d
}
