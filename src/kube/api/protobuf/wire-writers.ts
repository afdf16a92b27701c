import { assert, never } from '../../../base/index.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import type { BackWriter } from './back-writer.ts'
import type { FieldSchema, Scalar, TypeSchema } from '../schema.ts'
import { jsonForms } from '../scalars.ts'
import { typeSchema } from '../types.ts'
import { asObject, wireForms } from './wire-forms.ts'
import { textOf } from '../json.ts'

/** Writes a value without its tag, or a whole field of an object. */
type Write = (writer: BackWriter, value: JsonValue) => void

const LENGTH = 2
const written = new Map<TypeSchema, readonly Write[]>()

/** Writes the fields of a canonical object, last field first. */
export function writeFields(type: TypeSchema, writer: BackWriter, object: JsonObject): void {
  for (const write of fieldWriters(type)) write(writer, object)
}

/** One writer per field, in descending order of field number. */
function fieldWriters(type: TypeSchema): readonly Write[] {
  const known = written.get(type)
  if (known !== undefined) return known
  const writers: { readonly number: number; readonly write: Write }[] = []
  for (const { number, type: part } of type.parts) {
    const write: Write = (writer, object) => {
      const from = writer.size
      writeFields(part, writer, asObject(object))
      writer.length(from)
      writer.tag((number << 3) | LENGTH)
    }
    writers.push({ number, write })
  }
  for (const field of type.fields) writers.push({ number: field.number, write: fieldWriter(field) })
  const ordered = writers.toSorted((a, b) => b.number - a.number).map(({ write }) => write)
  written.set(type, ordered)
  return ordered
}

function fieldWriter(field: FieldSchema): Write {
  const { name, number, shape } = field
  const { wire, write } = valueForm(field)
  const tag = (number << 3) | wire
  const one: Write = (writer, value) => {
    write(writer, value)
    writer.tag(tag)
  }
  switch (shape) {
    case 'single':
      return singleWriter(field, one)
    case 'list':
      return (writer, object) => {
        const items = asObject(object)[name]
        if (!Array.isArray(items)) return
        if (field.isWrapped) return wrapped(writer, items, write, (number << 3) | LENGTH)
        for (let at = items.length - 1; at >= 0; at--) one(writer, items[at] as JsonValue)
      }
    case 'map':
    case 'mapOfLists': {
      const inner = shape === 'map' ? write : listMessage(write)
      const innerTag = 0x10 | (shape === 'map' ? wire : LENGTH)
      return (writer, object) => {
        writeMap(writer, asObject(asObject(object)[name]), number, innerTag, inner)
      }
    }
    default:
      return never(shape)
  }
}

/** Go writes a non-pointer field even when it is zero. */
function singleWriter(field: FieldSchema, one: Write): Write {
  const { name, isPointer, scalar } = field
  const zero = scalar === undefined ? {} : jsonForms[scalar].zero
  return (writer, object) => {
    const value = asObject(object)[name]
    if (value !== undefined && (value !== null || !isPointer)) one(writer, value)
    else if (!isPointer) one(writer, zero)
  }
}

function writeMap(
  writer: BackWriter,
  map: JsonObject,
  number: number,
  valueTag: number,
  write: Write,
): void {
  const keys = Object.keys(map).toSorted()
  for (let at = keys.length - 1; at >= 0; at--) {
    const key = keys[at] ?? ''
    const from = writer.size
    write(writer, map[key] ?? null)
    writer.tag(valueTag)
    writer.text(key)
    writer.tag(0x0a)
    writer.length(from)
    writer.tag((number << 3) | LENGTH)
  }
}

/** A list wrapped in a message with the single field `items`. */
function listMessage(write: Write): Write {
  return (writer, value) => {
    const items = Array.isArray(value) ? (value as readonly JsonValue[]) : []
    const from = writer.size
    for (let at = items.length - 1; at >= 0; at--) {
      write(writer, items[at] ?? null)
      writer.tag(0x0a)
    }
    writer.length(from)
  }
}

function wrapped(writer: BackWriter, items: readonly JsonValue[], write: Write, tag: number): void {
  listMessage(write)(writer, items)
  writer.tag(tag)
}

function valueForm({ scalar, object }: FieldSchema): {
  readonly wire: number
  readonly write: Write
} {
  if (object === undefined) return scalarForm(scalar ?? 'json')
  return {
    wire: LENGTH,
    write: (writer, value) => {
      const from = writer.size
      writeFields(object(), writer, asObject(value))
      writer.length(from)
    },
  }
}

function scalarForm(scalar: Scalar): { readonly wire: number; readonly write: Write } {
  const form = wireForms[scalar]
  if (form !== undefined) return form
  return { wire: LENGTH, write: (writer, value) => writeSchemaOr(scalar, writer, value) }
}

/** Writes a CRD schema field that holds a schema, a list, or a boolean. */
function writeSchemaOr(scalar: Scalar, writer: BackWriter, value: JsonValue): void {
  const from = writer.size
  const schema = typeSchema('apiextensions.v1.JSONSchemaProps')
  const writeSchema = (item: JsonValue, tag: number): void => {
    const start = writer.size
    writeFields(schema, writer, asObject(item))
    writer.length(start)
    writer.tag(tag)
  }
  const isSchema = typeof value === 'object' && !Array.isArray(value)
  if (Array.isArray(value)) {
    const items = value as readonly JsonValue[]
    for (let at = items.length - 1; at >= 0; at--) {
      const item = items[at] ?? null
      if (scalar === 'schemaOrArray') writeSchema(item, 0x12)
      else {
        writer.text(textOf(item))
        writer.tag(0x12)
      }
    }
  }
  if (scalar === 'schemaOrBool') {
    if (isSchema) writeSchema(value, 0x12)
    writer.varint(value === false ? 0 : 1)
    writer.tag(0x08)
  } else if (isSchema) writeSchema(value, 0x0a)
  else assert(Array.isArray(value), `${scalar} is a schema or a list`)
  writer.length(from)
}
