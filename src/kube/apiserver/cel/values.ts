import { parse } from '@marcbachmann/cel-js'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject } from '../../api/json.ts'

const readDuration = parse('duration(text)')
/** Limits the input, because parsing a duration is not charged to the cost budget. */
const DURATION_CHARS_MAX = 64

/** Converts JSON to a CEL value. The schema decides between `int` and `double`. */
export function celValue(schema: JsonObject, value: JsonValue): unknown {
  if (typeof value === 'number') {
    const isWhole = schema['type'] === 'integer' || schema['type'] === undefined
    return isWhole && Number.isSafeInteger(value) ? BigInt(value) : value
  }
  if (typeof value === 'string') return formatted(schema['format'], value)
  if (Array.isArray(value)) {
    const items = isObject(schema['items']) ? schema['items'] : {}
    return value.map((item: JsonValue) => celValue(items, item))
  }
  if (!isObject(value)) return value
  // Map keys are data, so only property names are escaped.
  const isMap = isObject(schema['additionalProperties'])
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      isMap ? name : celName(name),
      celValue(schemaOf(schema, name), inner),
    ]),
  )
}

/** Converts a string to the timestamp, duration or bytes that its `format` declares. */
function formatted(format: JsonValue | undefined, text: string): unknown {
  if (format === 'date' || format === 'date-time') return new Date(text)
  if (format === 'byte') return new Uint8Array(Buffer.from(text, 'base64'))
  if (format !== 'duration' || text.length > DURATION_CHARS_MAX) return text
  try {
    return readDuration({ text })
  } catch {
    // Left as a string, so a rule that uses it as a duration reports the error.
    return text
  }
}

/** The schema of the named property or map entry. */
export function schemaOf(schema: JsonObject, name: string): JsonObject {
  const { properties, additionalProperties } = schema
  const own = isObject(properties) ? properties[name] : undefined
  if (isObject(own)) return own
  return isObject(additionalProperties) ? additionalProperties : {}
}

const ESCAPES: readonly (readonly [string, string])[] = [
  ['__', '__underscores__'],
  ['.', '__dot__'],
  ['-', '__dash__'],
  ['/', '__slash__'],
]

/** CEL's keywords and reserved words. */
const RESERVED = new Set(
  (
    'true false null in as break const continue else for function if import let loop package ' +
    'namespace return var void while'
  ).split(' '),
)

/** Escapes a property name that is not a valid CEL identifier. */
function celName(name: string): string {
  if (RESERVED.has(name)) return `__${name}__`
  if (/^[A-Za-z_]\w*$/.test(name) && !name.includes('__')) return name
  return ESCAPES.reduce((text, [from, to]) => text.replaceAll(from, to), name)
}
