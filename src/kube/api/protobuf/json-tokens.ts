const QUOTE = 0x22
const BACKSLASH = 0x5c
const COMMA = 0x2c
const COLON = 0x3a
const SPACE = 0x20
/** `{` and `[` differ in one bit, as do `}` and `]`. */
const BRACKET_BIT = 0x20
const OPENING = 0x7b
const CLOSING = 0x7d

/** A token takes three entries: its first byte, its end, and a link. */
const STEP = 3
const ENTRIES_MIN = 1024 * STEP
const ENTRIES_KEPT_MAX = 64 * ENTRIES_MIN
const NOTHING = Buffer.alloc(0)

/** The token of a value that is absent. */
export const ABSENT = 0
/** The token of a text's outermost value. */
export const ROOT: number = STEP

/**
 * The positions of the keys and values in a valid JSON text. Finding them takes a fraction of the
 * time of `JSON.parse`, because nothing is allocated. One instance is reused for all texts.
 */
export class JsonTokens {
  text: Buffer = NOTHING
  /** A container links to the token after its contents. A string's link is 1 if it has escapes. */
  #entries = new Int32Array(ENTRIES_MIN)

  open(text: Buffer): void {
    this.text = text
    let entries = this.#entries
    let token = ROOT
    // While a container is open, its link names the container around it.
    let container = ABSENT
    for (let at = 0; at < text.length;) {
      const byte = text[at] ?? 0
      if (byte === COMMA || byte === COLON || byte <= SPACE) at++
      else if ((byte | BRACKET_BIT) === CLOSING) {
        const outer = entries[container + 2] ?? ABSENT
        entries[container + 1] = ++at
        entries[container + 2] = token
        container = outer
      } else {
        if (token === entries.length) entries = this.#grow()
        entries[token] = at
        if ((byte | BRACKET_BIT) === OPENING) {
          entries[token + 2] = container
          container = token
          at++
        } else {
          entries[token + 2] = 0
          at = byte === QUOTE ? this.#passString(token, at) : passLiteral(text, at)
          entries[token + 1] = at
        }
        token += STEP
      }
    }
  }

  /** Releases the text, and the memory that a large one has needed. */
  close(): void {
    this.text = NOTHING
    if (this.#entries.length > ENTRIES_KEPT_MAX) this.#entries = new Int32Array(ENTRIES_MIN)
  }

  start(token: number): number {
    return this.#entries[token] ?? 0
  }

  end(token: number): number {
    return this.#entries[token + 1] ?? 0
  }

  /** The first byte, which tells the type. An absent value has that of `null`. */
  sign(token: number): number {
    return token === ABSENT ? 0x6e : (this.text[this.start(token)] ?? 0)
  }

  /** Whether it is a string without escapes, whose value is the bytes between its quotes. */
  isPlainString(token: number): boolean {
    return this.sign(token) === QUOTE && this.#entries[token + 2] === 0
  }

  /** The next token of the text: a container's first item or key, or the value of a key. */
  following(token: number): number {
    return token + STEP
  }

  /** The token after a value and all that it contains. */
  after(token: number): number {
    const isContainer = (this.sign(token) | BRACKET_BIT) === OPENING
    return isContainer ? (this.#entries[token + 2] ?? 0) : token + STEP
  }

  parse(token: number): unknown {
    if (token === ABSENT) return null
    return JSON.parse(this.text.toString('utf8', this.start(token), this.end(token)))
  }

  #passString(token: number, start: number): number {
    const { text } = this
    let at = start + 1
    for (; at < text.length; at++) {
      const byte = text[at]
      if (byte === QUOTE) break
      if (byte !== BACKSLASH) continue
      this.#entries[token + 2] = 1
      at++
    }
    return at + 1
  }

  #grow(): Int32Array<ArrayBuffer> {
    const longer = new Int32Array(this.#entries.length * 2)
    longer.set(this.#entries)
    this.#entries = longer
    return longer
  }
}

/** The end of the number, `true`, `false` or `null` at `start`. */
function passLiteral(text: Buffer, start: number): number {
  let at = start + 1
  for (; at < text.length; at++) {
    const byte = text[at] ?? 0
    if (byte === COMMA || byte <= SPACE || (byte | BRACKET_BIT) === CLOSING) break
  }
  return at
}

/** The position of the bracket that closes the object or array in which `from` lies. */
export function closingAt(text: Uint8Array, from: number): number {
  let depth = 0
  for (let at = from; at < text.length; at++) {
    const byte = text[at] ?? 0
    if (byte === QUOTE) {
      for (at++; at < text.length && text[at] !== QUOTE; at++) if (text[at] === BACKSLASH) at++
    } else if ((byte | BRACKET_BIT) === OPENING) depth++
    else if ((byte | BRACKET_BIT) === CLOSING && depth-- === 0) return at
  }
  return text.length
}
