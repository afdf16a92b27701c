import { assert } from '../../../base/index.ts'
import type { JsonValue } from '../../../proto/index.ts'
import { MalformedObjectError } from '../malformed-object-error.ts'
import { jsonForms } from '../scalars.ts'
import type { ScalarTypeName } from '../schema.ts'
import type { BackwardProtobufWriter } from './backward-protobuf-writer.ts'
import { Sign, type JsonTokens } from '../json-tokens.ts'
import { wireForms, writeInstant } from './wire-forms.ts'

const ZERO = 0x30
/** More digits may not fit a 32-bit integer. */
const DIGITS_MAX = 9
/** The length of `"2006-01-02T15:04:05Z"`, with the quotes. */
const TIME_BYTES = 22

/** Writes a value straight from its bytes, or returns false if it must be parsed. */
export type ScalarJsonToProtobuf = (
  writer: BackwardProtobufWriter,
  tokens: JsonTokens,
  token: number,
) => boolean

/** The shortcuts for the usual values of the usual scalars. They write no tag. */
export const SHORTCUTS: { readonly [S in ScalarTypeName]?: ScalarJsonToProtobuf } = {
  string: writePlainString,
  int32: writeSmallNumber,
  int64: writeSmallNumber,
  bool: writeBool,
  quantity: writeQuantity,
  time: writeTime,
  json: writeJson,
  fieldsV1: writeJson,
}

/** Writes any scalar without its tag. Null is the zero value. Throws `MalformedObjectError`. */
export function writeParsed(
  writer: BackwardProtobufWriter,
  given: JsonValue,
  scalar: ScalarTypeName,
): void {
  const { zero, read, goType } = jsonForms[scalar]
  const value = given === null ? zero : read(given)
  if (value === undefined) throw new MalformedObjectError(`a value is no ${goType}`)
  const form = wireForms[scalar]
  assert(form !== undefined, 'a scalar that holds no schema has a wire form')
  form.write(writer, value)
}

/** Writes a string without its tag. Throws `MalformedObjectError`. */
export function writeString(
  writer: BackwardProtobufWriter,
  tokens: JsonTokens,
  token: number,
): void {
  if (!writePlainString(writer, tokens, token)) writeParsed(writer, tokens.parse(token), 'string')
}

function writePlainString(
  writer: BackwardProtobufWriter,
  tokens: JsonTokens,
  token: number,
): boolean {
  if (tokens.sign(token) !== Sign.plainString) return false
  writer.range(tokens.text, tokens.start(token) + 1, tokens.end(token) - 1)
  return true
}

function writeSmallNumber(
  writer: BackwardProtobufWriter,
  tokens: JsonTokens,
  token: number,
): boolean {
  const length = tokens.end(token) - tokens.start(token)
  const isShort = length > 0 && length <= DIGITS_MAX
  const value = isShort ? digitsAt(tokens.text, tokens.start(token), length) : -1
  if (value >= 0) writer.varint(value)
  return value >= 0
}

function writeBool(writer: BackwardProtobufWriter, tokens: JsonTokens, token: number): boolean {
  const sign = tokens.sign(token)
  if (sign !== Sign.true && sign !== Sign.false) return false
  writer.varint(sign === Sign.true ? 1 : 0)
  return true
}

function writeQuantity(writer: BackwardProtobufWriter, tokens: JsonTokens, token: number): boolean {
  if (tokens.sign(token) !== Sign.plainString) return false
  writeWrapped(writer, tokens.text, tokens.start(token) + 1, tokens.end(token) - 1)
  return true
}

function writeJson(writer: BackwardProtobufWriter, tokens: JsonTokens, token: number): boolean {
  if (tokens.sign(token) === Sign.null) return false
  writeWrapped(writer, tokens.text, tokens.start(token), tokens.end(token))
  return true
}

/** Writes a message with a single string field. */
function writeWrapped(
  writer: BackwardProtobufWriter,
  text: Buffer,
  start: number,
  end: number,
): void {
  const from = writer.size
  writer.range(text, start, end)
  writer.tag(0x0a)
  writer.length(from)
}

function writeTime(writer: BackwardProtobufWriter, tokens: JsonTokens, token: number): boolean {
  if (tokens.end(token) - tokens.start(token) !== TIME_BYTES) return false
  const { text } = tokens
  const at = tokens.start(token) + 1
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
