import type { JsonObject, JsonValue } from '../../proto/index.ts'

/** Whether it is an object, no list and no null. */
export function isObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The object that stands in another; an empty one where there is none. */
export function partOf(object: JsonObject, name: string): JsonObject {
  const value = object[name]
  return isObject(value) ? value : {}
}

/** The objects of a list; none where it is no list. */
export function objectsOf(value: JsonValue | undefined): readonly JsonObject[] {
  return Array.isArray(value) ? (value as readonly JsonValue[]).filter(isObject) : []
}

/** The texts of a list; none where it is no list. */
export function textsOf(value: JsonValue | undefined): readonly string[] {
  return Array.isArray(value) ? (value as readonly JsonValue[]).map(textOf) : []
}

/** The object with some fields replaced; undefined takes one away. */
export function withFields(
  object: JsonObject,
  changes: Readonly<Record<string, JsonValue | undefined>>,
): JsonObject {
  const kept = Object.entries({ ...object, ...changes }).filter(([, value]) => value !== undefined)
  return Object.fromEntries(kept) as JsonObject
}

/** What a table has under a name that a client chose: none of what all objects have. */
export function entryOf<Value>(
  table: Readonly<Record<string, Value>>,
  name: string,
): Value | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

/** A scalar as text; empty for what is none. */
export function textOf(value: JsonValue | undefined): string {
  return value === undefined || typeof value === 'object' ? '' : String(value)
}

/** A text that stands in an object; empty where it is none. */
export function textIn(object: JsonObject, name: string): string {
  const value = object[name]
  return typeof value === 'string' ? value : ''
}

/** The value at `spec.nodeName` or the like; undefined when there is none. */
export function valueAt(object: JsonObject, path: string): JsonValue | undefined {
  let value: JsonValue | undefined = object
  for (const step of path.split('.')) value = isObject(value) ? value[step] : undefined
  return value
}
