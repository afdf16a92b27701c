// Go's text formats, which etcdctl uses in its input and output.

const ESCAPES: ReadonlyMap<string, string> = new Map([
  ['\x07', '\\a'],
  ['\b', '\\b'],
  ['\f', '\\f'],
  ['\n', '\\n'],
  ['\r', '\\r'],
  ['\t', '\\t'],
  ['\v', '\\v'],
  ['\\', '\\\\'],
  ['"', '\\"'],
])

const UNESCAPES: ReadonlyMap<string, string> = new Map(
  Array.from(ESCAPES, ([unit, escape]) => [escape, unit]),
)

const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u

/** Quotes text as Go's `%q` does. */
export function quote(given: string | Uint8Array): string {
  const bytes = Buffer.from(given)
  const text = bytes.toString()
  // Bytes that are not valid UTF-8 are escaped one by one.
  const parts = text.includes('\ufffd') ? validParts(bytes) : [text]
  return `"${parts.map((part) => (typeof part === 'number' ? hexEscape(part) : quoteText(part))).join('')}"`
}

function quoteText(text: string): string {
  return Array.from(
    text,
    (unit) => ESCAPES.get(unit) ?? (PRINTABLE.test(unit) ? unit : escape(unit)),
  ).join('')
}

function escape(unit: string): string {
  const code = unit.codePointAt(0) ?? 0
  if (code < 0x80) return hexEscape(code)
  const digits = code.toString(16)
  return code > 0xffff ? `\\U${digits.padStart(8, '0')}` : `\\u${digits.padStart(4, '0')}`
}

function hexEscape(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`
}

/**
 * Decodes bytes losslessly, like a Go string: each byte that is not valid UTF-8 becomes a lone
 * surrogate. {@link bytesOf} is the inverse.
 */
export function textOf(given: Uint8Array): string {
  const bytes = Buffer.from(given)
  const text = bytes.toString()
  if (!text.includes('\ufffd')) return text
  const parts = validParts(bytes)
  return parts.map((part) => (typeof part === 'number' ? loneSurrogate(part) : part)).join('')
}

function loneSurrogate(byte: number): string {
  return String.fromCharCode(0xdc00 + byte)
}

/** The inverse of {@link textOf}. */
export function bytesOf(text: string): Buffer {
  const parts = text.split(/([\udc80-\udcff])/u)
  return Buffer.concat(
    parts.map((part, at) =>
      at % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) & 0xff),
    ),
  )
}

/** Splits bytes into valid characters (strings) and invalid bytes (numbers). */
function validParts(bytes: Buffer): (string | number)[] {
  const parts: (string | number)[] = []
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at] ?? 0
    const length = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4
    const unit = bytes.toString('utf8', at, at + length)
    const valid = Buffer.from(unit).equals(bytes.subarray(at, at + length)) && /^.$/su.test(unit)
    parts.push(valid ? unit : first)
    at += valid ? length : 1
  }
  return parts
}

/** Decodes a Go string literal in double quotes or backquotes. Undefined if it is invalid. */
export function unquote(text: string): Uint8Array | undefined {
  if (/^`[^`]*`$/.test(text)) return Buffer.from(text.slice(1, -1))
  if (!/^"(?:[^"\\\n]|\\.)*"$/s.test(text)) return undefined
  const parts = text
    .slice(1, -1)
    .match(/\\x[\dA-Fa-f]{2}|\\[0-7]{3}|\\u[\dA-Fa-f]{4}|\\U[\dA-Fa-f]{8}|\\.|[^\\]+/gs)
  const bytes = (parts ?? []).map(unescape)
  return bytes.includes(undefined) ? undefined : Buffer.concat(bytes as Uint8Array[])
}

function unescape(part: string): Uint8Array | undefined {
  if (!part.startsWith('\\')) return Buffer.from(part)
  const known = UNESCAPES.get(part)
  if (known !== undefined) return Buffer.from(known)
  const [, kind = '', digits = ''] = /^\\([xuU]?)([\da-f]+)$/i.exec(part) ?? []
  const code = parseInt(digits, kind === '' ? 8 : 16)
  if (kind === 'u' || kind === 'U') {
    return code <= 0x10ffff && digits.length >= 4
      ? Buffer.from(String.fromCodePoint(code))
      : undefined
  }
  return code <= 0xff && digits.length >= 2 ? Buffer.of(code) : undefined
}
