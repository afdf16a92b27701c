import type { JsonValue } from '../../proto/index.ts'
import { parseExact } from './numbers/exact-json.ts'

const QUOTE = 0x22
const BACKSLASH = 0x5c
const COMMA = 0x2c
const COLON = 0x3a
const SPACE = 0x20
/** `{` and `[` differ in one bit, as do `}` and `]`. */
const BRACKET_BIT = 0x20
const OPENING = 0x7b
const CLOSING = 0x7d

/** The entries of a token: where it starts and ends, the token after it, and its sign. */
const END = 1
const AFTER = 2
const SIGN = 3
const STEP = 4
const ENTRIES_MIN = 1024 * STEP
const ENTRIES_KEPT_MAX = 64 * ENTRIES_MIN
const NOTHING = Buffer.alloc(0)

/** The first byte of a value, which tells its type. A string with escapes has a sign of its own. */
export const Sign = {
  object: 0x7b,
  array: 0x5b,
  plainString: QUOTE,
  escapedString: BACKSLASH,
  null: 0x6e,
  true: 0x74,
  false: 0x66,
} as const

/** The token of a value that is absent. It has the sign of `null`. */
export const ABSENT = 0
/** The token of a text's outermost value. */
export const ROOT: number = STEP

/**
 * The positions of the keys and values in a valid JSON text. Finding them takes a fraction of the
 * time of `JSON.parse`, because nothing is allocated. One instance is reused for all texts.
 */
export class JsonTokens {
  text: Buffer = NOTHING
  #entries = newEntries(ENTRIES_MIN)

  open(text: Buffer): void {
    this.text = text
    const { length } = text
    let entries = this.#entries
    let token = ROOT
    // While a container is open, its `AFTER` names the container around it.
    let container = ABSENT
    for (let at = 0; at < length;) {
      let sign = text[at++] ?? 0
      if (sign === COMMA || sign === COLON || sign <= SPACE) continue
      if ((sign | BRACKET_BIT) === CLOSING) {
        const outer = entries[container + AFTER] ?? ABSENT
        entries[container + END] = at
        entries[container + AFTER] = token
        container = outer
        continue
      }
      if (token === entries.length) entries = this.#grow()
      entries[token] = at - 1
      entries[token + AFTER] = token + STEP
      if (sign === QUOTE) {
        while (at < length) {
          const byte = text[at++]
          if (byte === QUOTE) break
          if (byte !== BACKSLASH) continue
          sign = BACKSLASH
          at++
        }
      } else if ((sign | BRACKET_BIT) === OPENING) {
        entries[token + AFTER] = container
        container = token
      } else at = literalEnd(text, at)
      entries[token + END] = at
      entries[token + SIGN] = sign
      token += STEP
    }
  }

  /** Releases the text, and the memory that a large one has needed. */
  close(): void {
    this.text = NOTHING
    if (this.#entries.length > ENTRIES_KEPT_MAX) this.#entries = newEntries(ENTRIES_MIN)
  }

  start(token: number): number {
    return this.#entries[token] ?? 0
  }

  end(token: number): number {
    return this.#entries[token + END] ?? 0
  }

  /** One of {@link Sign}, or the first byte of a number. */
  sign(token: number): number {
    return this.#entries[token + SIGN] ?? 0
  }

  /** The next token of the text: a container's first item or key, or the value of a key. */
  following(token: number): number {
    return token + STEP
  }

  /** The token after a value and all that it contains. */
  after(token: number): number {
    return this.#entries[token + AFTER] ?? 0
  }

  parse(token: number): JsonValue {
    if (token === ABSENT) return null
    return parseExact(this.text.toString('utf8', this.start(token), this.end(token)))
  }

  #grow(): Int32Array<ArrayBuffer> {
    const longer = new Int32Array(this.#entries.length * 2)
    longer.set(this.#entries)
    this.#entries = longer
    return longer
  }
}

function newEntries(length: number): Int32Array<ArrayBuffer> {
  const entries = new Int32Array(length)
  entries[ABSENT + SIGN] = Sign.null
  return entries
}

/** The end of the number, `true`, `false` or `null` in which `from` lies. */
function literalEnd(text: Buffer, from: number): number {
  let at = from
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
