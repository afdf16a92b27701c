import type { JsonObject, JsonValue } from '../../proto/index.ts'

/** Whether a value is an object, as opposed to an array, null or a scalar. */
export function isObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The object in a field; empty if the field holds none. */
export function partOf(object: JsonObject, name: string): JsonObject {
  const value = object[name]
  return isObject(value) ? value : {}
}

/** The objects in an array; empty for any other value. */
export function objectsOf(value: JsonValue | undefined): readonly JsonObject[] {
  return Array.isArray(value) ? (value as readonly JsonValue[]).filter(isObject) : []
}

/** The items of an array as strings; empty for any other value. */
export function textsOf(value: JsonValue | undefined): readonly string[] {
  return Array.isArray(value) ? (value as readonly JsonValue[]).map(textOf) : []
}

/**
 * A copy with some fields replaced; undefined removes a field. Prefer it to a spread that adds
 * fields, for which Node 20 creates a new hidden class each time.
 */
export function withFields(
  object: JsonObject,
  changes: Readonly<Record<string, JsonValue | undefined>>,
): JsonObject {
  const copy: { [name: string]: JsonValue } = {}
  for (const name of Object.keys(object)) {
    const value = Object.hasOwn(changes, name) ? changes[name] : object[name]
    if (value !== undefined) setField(copy, name, value)
  }
  for (const name of Object.keys(changes)) {
    const value = changes[name]
    if (value !== undefined && !Object.hasOwn(object, name)) setField(copy, name, value)
  }
  return copy
}

/** An assignment to `__proto__` would change the prototype instead. */
function setField(object: { [name: string]: JsonValue }, name: string, value: JsonValue): void {
  if (name !== '__proto__') object[name] = value
  else
    Object.defineProperty(object, name, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    })
}

/** Looks up an own property. Use it for client-supplied keys, which may be `constructor`. */
export function entryOf<Value>(
  table: Readonly<Record<string, Value>>,
  name: string,
): Value | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

/** A scalar as a string; empty for any other value. */
export function textOf(value: JsonValue | undefined): string {
  return value === undefined || typeof value === 'object' ? '' : String(value)
}

/** The string in a field; empty if the field holds none. */
export function textIn(object: JsonObject, name: string): string {
  const value = object[name]
  return typeof value === 'string' ? value : ''
}

/** The value at a dotted path such as `spec.nodeName`, if there is one. */
export function valueAt(object: JsonObject, path: string): JsonValue | undefined {
  let value: JsonValue | undefined = object
  for (const step of path.split('.')) value = isObject(value) ? value[step] : undefined
  return value
}

/** Whether two JSON values are equal. Parts that they share are not visited. */
export function isSameJson(a: JsonValue | undefined, b: JsonValue | undefined): boolean {
  if (a === b) return true
  if (isObject(a)) {
    if (!isObject(b)) return false
    const names = Object.keys(a)
    if (names.length !== Object.keys(b).length) return false
    return names.every((name) => Object.hasOwn(b, name) && isSameJson(a[name], b[name]))
  }
  if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false
  const others: readonly JsonValue[] = b
  return a.every((item: JsonValue, at) => isSameJson(item, others[at]))
}

/**
 * JSON with the escapes that Go writes. Upstream compares a ControllerRevision's `data` by its
 * bytes, so `&&` in a command must come out as it would there.
 */
export function goJson(value: unknown): string {
  return JSON.stringify(value).replace(/[<>&\u2028\u2029]/g, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}
