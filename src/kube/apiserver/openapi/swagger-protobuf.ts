import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { BackwardProtobufWriter } from '../../api/protobuf/backward-protobuf-writer.ts'
import { isObject, textOf } from '../../api/json.ts'
import { exactText } from '../../api/numbers/exact-json.ts'

/** The wire type of a field, and the writer of what follows its tag. */
interface SwaggerFieldEncoding {
  readonly wire: 0 | 2
  readonly write: (writer: BackwardProtobufWriter, value: JsonValue) => void
}

/** Field number and encoding, by JSON name. */
type SwaggerMessageFields = Readonly<Record<string, readonly [number, SwaggerFieldEncoding]>>

const TEXT: SwaggerFieldEncoding = { wire: 2, write: (writer, value) => writer.text(textOf(value)) }
const FLAG: SwaggerFieldEncoding = {
  wire: 0,
  write: (writer, value) => writer.varint(value === true ? 1 : 0),
}
/** gnostic's `Any` holds YAML, of which JSON is a subset. */
const ANY: SwaggerFieldEncoding = {
  wire: 2,
  write: (writer, value) => {
    const from = writer.size
    writer.text(exactText(value))
    writer.tag(0x12)
    writer.length(from)
  },
}

/** A message with a single field, which is repeated for a list. */
function wrapped(number: number, form: SwaggerFieldEncoding): SwaggerFieldEncoding {
  return {
    wire: 2,
    write: (writer, value) => {
      const from = writer.size
      writeItems(writer, number, form, value)
      writer.length(from)
    },
  }
}

function writeItems(
  writer: BackwardProtobufWriter,
  number: number,
  form: SwaggerFieldEncoding,
  value: JsonValue,
): void {
  const items = Array.isArray(value) ? (value as readonly JsonValue[]) : [value]
  for (const item of items.toReversed()) put(writer, number, form, item)
}

function put(
  writer: BackwardProtobufWriter,
  number: number,
  { wire, write }: SwaggerFieldEncoding,
  value: JsonValue,
): void {
  write(writer, value)
  writer.tag((number << 3) | wire)
}

/** A map, encoded as a message of name and value pairs. */
function pairsOf(number: number, form: () => SwaggerFieldEncoding): SwaggerFieldEncoding {
  return {
    wire: 2,
    write: (writer, value) => {
      const from = writer.size
      writePairs(writer, number, form(), Object.entries(isObject(value) ? value : {}))
      writer.length(from)
    },
  }
}

function writePairs(
  writer: BackwardProtobufWriter,
  number: number,
  form: SwaggerFieldEncoding,
  pairs: readonly (readonly [string, JsonValue])[],
): void {
  for (const [name, value] of pairs.toReversed()) {
    const from = writer.size
    put(writer, 2, form, value)
    put(writer, 1, TEXT, name)
    writer.length(from)
    writer.tag((number << 3) | 2)
  }
}

/** A message with known fields. `x-` extensions go into the field numbered `extensions`. */
function object(extensions: number, fields: () => SwaggerMessageFields): SwaggerFieldEncoding {
  // Resolved lazily, because schemas are recursive.
  let known: SwaggerMessageFields | undefined
  return {
    wire: 2,
    write: (writer, value) => {
      const from = writer.size
      known ??= fields()
      writeObject(writer, extensions, known, value)
      writer.length(from)
    },
  }
}

function writeObject(
  writer: BackwardProtobufWriter,
  extensions: number,
  fields: SwaggerMessageFields,
  value: JsonValue,
): void {
  const entries = Object.entries(isObject(value) ? value : {})
  const own = entries.filter(([name]) => name.startsWith('x-'))
  writePairs(writer, extensions, ANY, own)
  for (const [name, inner] of entries) {
    const [number, form] = fields[name] ?? []
    if (number !== undefined && form !== undefined) writeItems(writer, number, form, inner)
  }
}

/** `additionalProperties`: a schema, or whether any field is allowed. */
const SCHEMA_OR_FLAG: SwaggerFieldEncoding = {
  wire: 2,
  write: (writer, value) =>
    (isObject(value) ? wrapped(1, SCHEMA) : wrapped(2, FLAG)).write(writer, value),
}

const SCHEMA: SwaggerFieldEncoding = object(31, () => ({
  $ref: [1, TEXT],
  format: [2, TEXT],
  title: [3, TEXT],
  description: [4, TEXT],
  default: [5, ANY],
  required: [19, TEXT],
  enum: [20, ANY],
  additionalProperties: [21, SCHEMA_OR_FLAG],
  type: [22, wrapped(1, TEXT)],
  items: [23, wrapped(1, SCHEMA)],
  properties: [25, pairsOf(1, () => SCHEMA)],
}))

const QUERY_PARAMETER = object(23, () => ({
  required: [1, FLAG],
  in: [2, TEXT],
  description: [3, TEXT],
  name: [4, TEXT],
  type: [6, TEXT],
  format: [7, TEXT],
  uniqueItems: [20, FLAG],
}))

const RESPONSE = object(5, () => ({ description: [1, TEXT], schema: [2, wrapped(1, SCHEMA)] }))

const OPERATION = object(13, () => ({
  description: [3, TEXT],
  operationId: [5, TEXT],
  // gnostic nests a query parameter in three oneof messages.
  parameters: [8, wrapped(1, wrapped(2, wrapped(3, QUERY_PARAMETER)))],
  responses: [9, pairsOf(1, () => wrapped(1, RESPONSE))],
}))

const PATH = object(10, () => ({
  get: [2, OPERATION],
  put: [3, OPERATION],
  post: [4, OPERATION],
  delete: [5, OPERATION],
  patch: [8, OPERATION],
}))

const DOCUMENT: SwaggerMessageFields = {
  swagger: [1, TEXT],
  info: [2, object(7, () => ({ title: [1, TEXT], version: [2, TEXT] }))],
  paths: [8, pairsOf(2, () => PATH)],
  definitions: [9, pairsOf(1, () => SCHEMA)],
}

const writer = new BackwardProtobufWriter()

/**
 * Encodes a Swagger document as gnostic's `openapi.v2.Document`, which older clients require. Only
 * the fields that this server's documents use are supported.
 */
export function swaggerProtobuf(document: JsonObject): Uint8Array {
  writeObject(writer, 16, DOCUMENT, document)
  return writer.take()
}
