import { parseTime, withGoEscapes } from '../../../base/index.ts'
import type { JsonValue, WireReader } from '../../../proto/index.ts'
import type { BackwardProtobufWriter } from './backward-protobuf-writer.ts'
import type { ScalarTypeName } from '../schema.ts'
import { formatTime } from '../times.ts'
import { textOf } from '../json.ts'
import { parseJson } from '../nesting.ts'
import { exactText } from '../numbers/exact-json.ts'
import { integerOf, isWide } from '../numbers/wide-integer.ts'

/** The protobuf encoding of a scalar. */
export interface ScalarProtobufCodec {
  /** The wire type: 0 varint, 1 fixed 64-bit, 2 length-delimited. */
  readonly wire: 0 | 1 | 2
  readonly write: (writer: BackwardProtobufWriter, value: JsonValue) => void
  readonly read: (reader: WireReader) => JsonValue
}

/** Reads a nested message. `take` reads each field, or returns false to have it skipped. */
export function readMessage(reader: WireReader, take: (tag: number) => boolean): void {
  const end = reader.lengthEnd()
  const outer = reader.enter(end)
  while (reader.at < end) {
    const tag = reader.tag()
    if (!take(tag)) reader.skip(tag)
  }
  reader.leave(outer)
}

const int64: ScalarProtobufCodec = {
  wire: 0,
  write: (writer, value) =>
    isWide(value) ? writer.longVarint(value.exact) : writer.varint(value as number),
  read: (reader) => {
    const { at } = reader
    const value = reader.int64()
    if (Math.abs(value) < Number.MAX_SAFE_INTEGER) return value
    // The reader has cut it to 53 bits.
    reader.at = at
    return integerOf(reader.int64Id())
  },
}

const text: ScalarProtobufCodec = {
  wire: 2,
  write: (writer, value) => writer.text(value as string),
  read: (reader) => reader.text(),
}

/** Writes a `Time` or `MicroTime`. */
export function writeInstant(writer: BackwardProtobufWriter, seconds: number, nanos: number): void {
  const from = writer.size
  writer.varint(nanos)
  writer.tag(0x10)
  writer.varint(seconds)
  writer.tag(0x08)
  writer.length(from)
}

function moment(digits: 0 | 6): ScalarProtobufCodec {
  return {
    wire: 2,
    write: (writer, value) => {
      const at = typeof value === 'string' ? parseTime(value) : undefined
      if (at === undefined) writer.varint(0)
      else writeInstant(writer, at.seconds, digits === 0 ? 0 : at.nanos)
    },
    read: (reader) => {
      let seconds: number | undefined
      let nanos = 0
      readMessage(reader, (tag) => {
        if (tag === 0x08) seconds = reader.int64()
        else if (tag === 0x10) nanos = reader.int32()
        else return false
        return true
      })
      return seconds === undefined ? null : formatTime({ seconds, nanos }, digits)
    },
  }
}

/** A message with a single string field. If that is absent, the value is `none`. */
function textMessage(
  none: JsonValue,
  write: (value: JsonValue) => string,
  read: (text: string) => JsonValue,
): ScalarProtobufCodec {
  return {
    wire: 2,
    write: (writer, value) => {
      const from = writer.size
      if (value !== null) {
        writer.text(write(value))
        writer.tag(0x0a)
      }
      writer.length(from)
    },
    read: (reader) => {
      let value = none
      readMessage(reader, (tag) => {
        if (tag !== 0x0a) return false
        value = read(reader.text())
        return true
      })
      return value
    },
  }
}

const jsonText = textMessage(null, exactText, parseJson)

const intOrString: ScalarProtobufCodec = {
  wire: 2,
  write: (writer, value) => {
    const from = writer.size
    const isText = typeof value === 'string'
    writer.text(isText ? value : '')
    writer.tag(0x1a)
    writer.varint(isText ? 0 : Number(value))
    writer.tag(0x10)
    writer.varint(isText ? 1 : 0)
    writer.tag(0x08)
    writer.length(from)
  },
  read: (reader) => {
    let isText = false
    let whole = 0
    let words = ''
    readMessage(reader, (tag) => {
      if (tag === 0x08) isText = reader.int32() === 1
      else if (tag === 0x10) whole = reader.int32()
      else if (tag === 0x1a) words = reader.text()
      else return false
      return true
    })
    return isText ? words : whole
  },
}

/** The encoding of every scalar except those that hold a CRD schema. */
export const wireForms: { readonly [S in ScalarTypeName]?: ScalarProtobufCodec } = {
  string: text,
  int32: { ...int64, read: (reader) => reader.int32() },
  int64,
  bool: {
    wire: 0,
    write: (writer, value) => writer.varint(value === true ? 1 : 0),
    read: (reader) => reader.bool(),
  },
  float64: {
    wire: 1,
    write: (writer, value) => writer.float64(Number(value)),
    read: (reader) => reader.float64(),
  },
  bytes: {
    wire: 2,
    write: (writer, value) => writer.bytes(Buffer.from(value as string, 'base64')),
    read: (reader) => Buffer.from(reader.bytes()).toString('base64'),
  },
  time: moment(0),
  microTime: moment(6),
  quantity: textMessage('0', textOf, (text) => text),
  intOrString,
  raw: textMessage(null, (value) => withGoEscapes(exactText(value)), parseJson),
  json: jsonText,
  fieldsV1: jsonText,
}

/** A JSON object under construction. */
export type MutableJsonObject = { [name: string]: JsonValue }
