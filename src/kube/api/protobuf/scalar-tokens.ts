import { assert } from '../../../base/index.ts'
import type { JsonValue } from '../../../proto/index.ts'
import { MalformedObjectError } from '../errors.ts'
import { jsonForms } from '../scalars.ts'
import type { Scalar } from '../schema.ts'
import type { BackWriter } from './back-writer.ts'
import type { JsonTokens } from './json-tokens.ts'
import { wireForms, writeInstant } from './wire-forms.ts'

const TRUE = 0x74
const FALSE = 0x66
const NULL = 0x6e
const ZERO = 0x30
/** More digits may not fit a 32-bit integer. */
const DIGITS_MAX = 9
/** The length of `"2006-01-02T15:04:05Z"`, with the quotes. */
const TIME_BYTES = 22

/** Writes a scalar without its tag. Null is the zero value. Throws `MalformedObjectError`. */
export function writeScalar(
  writer: BackWriter,
  tokens: JsonTokens,
  token: number,
  scalar: Scalar,
): void {
  if (writeUnparsed(writer, tokens, token, scalar)) return
  const { zero, read, goType } = jsonForms[scalar]
  const given = tokens.parse(token) as JsonValue
  const value = given === null ? zero : read(given)
  if (value === undefined) throw new MalformedObjectError(`a value is no ${goType}`)
  const form = wireForms[scalar]
  assert(form !== undefined, 'a scalar that holds no schema has a wire form')
  form.write(writer, value)
}

/** Writes the usual values straight from their bytes. Returns false for all others. */
function writeUnparsed(
  writer: BackWriter,
  tokens: JsonTokens,
  token: number,
  scalar: Scalar,
): boolean {
  const { text } = tokens
  const start = tokens.start(token)
  const end = tokens.end(token)
  const sign = tokens.sign(token)
  if (sign === NULL) return false
  if (scalar === 'string') {
    if (!tokens.isPlainString(token)) return false
    writer.range(text, start + 1, end - 1)
  } else if (scalar === 'int32' || scalar === 'int64') {
    const value = end - start > DIGITS_MAX ? -1 : digitsAt(text, start, end - start)
    if (value < 0) return false
    writer.varint(value)
  } else if (scalar === 'bool' && (sign === TRUE || sign === FALSE)) {
    writer.varint(sign === TRUE ? 1 : 0)
  } else if (scalar === 'quantity' && tokens.isPlainString(token)) {
    writeWrapped(writer, text, start + 1, end - 1)
  } else if (scalar === 'fieldsV1' || scalar === 'json') {
    writeWrapped(writer, text, start, end)
  } else if (scalar === 'time' && end - start === TIME_BYTES) {
    return writeTime(writer, text, start + 1)
  } else return false
  return true
}

/** Writes a message with a single string field. */
function writeWrapped(writer: BackWriter, text: Buffer, start: number, end: number): void {
  const from = writer.size
  writer.range(text, start, end)
  writer.tag(0x0a)
  writer.length(from)
}

function writeTime(writer: BackWriter, text: Buffer, at: number): boolean {
  const year = digitsAt(text, at, 4)
  // `Date.UTC` takes a year below 100 for one of the 20th century.
  if (year < 100) return false
  const midnight = Date.UTC(year, digitsAt(text, at + 5, 2) - 1, digitsAt(text, at + 8, 2))
  const minutes = digitsAt(text, at + 11, 2) * 60 + digitsAt(text, at + 14, 2)
  writeInstant(writer, midnight / 1000 + minutes * 60 + digitsAt(text, at + 17, 2), 0)
  return true
}

/** The number that `count` bytes spell, or -1 if one of them is no digit. */
function digitsAt(text: Buffer, start: number, count: number): number {
  let value = 0
  for (let at = start; at < start + count; at++) {
    const digit = (text[at] ?? 0) - ZERO
    if (digit < 0 || digit > 9) return -1
    value = value * 10 + digit
  }
  return value
}
