import { parse } from '@marcbachmann/cel-js'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject } from '../../api/json.ts'

const readDuration = parse('duration(text)')
/** Reading one is not counted among the steps of a rule. */
const DURATION_CHARS_MAX = 64

/** A value as rules see it: CEL tells whole numbers from others, which the schema knows. */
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
  // The keys of a map are its contents, and not what rules write.
  const isMap = isObject(schema['additionalProperties'])
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      isMap ? name : celName(name),
      celValue(schemaOf(schema, name), inner),
    ]),
  )
}

/** Times, spans of time and bytes are written as texts, but are none to rules. */
function formatted(format: JsonValue | undefined, text: string): unknown {
  if (format === 'date' || format === 'date-time') return new Date(text)
  if (format === 'byte') return new Uint8Array(Buffer.from(text, 'base64'))
  if (format !== 'duration' || text.length > DURATION_CHARS_MAX) return text
  try {
    return readDuration({ text })
  } catch {
    // The rule that takes it for a span of time says that it is none.
    return text
  }
}

/** The schema of what stands in an object under that name. */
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

/** Words of the language, and such as it may have one day. */
const RESERVED = new Set(
  (
    'true false null in as break const continue else for function if import let loop package ' +
    'namespace return var void while'
  ).split(' '),
)

/** A name that CEL's identifiers cannot hold is written otherwise in rules. */
function celName(name: string): string {
  if (RESERVED.has(name)) return `__${name}__`
  if (/^[A-Za-z_]\w*$/.test(name) && !name.includes('__')) return name
  return ESCAPES.reduce((text, [from, to]) => text.replaceAll(from, to), name)
}
