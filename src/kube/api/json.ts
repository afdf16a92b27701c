import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { exactText, parseExact } from './numbers/exact-json.ts'
import { isWide } from './numbers/wide-integer.ts'

/** Whether a value is an object, as opposed to an array, null or a scalar. */
export function isObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isWide(value)
}

/** The type of a value, by JSON's word for it. */
export function jsonTypeOf(value: JsonValue): string {
  if (value === null) return 'null'
  if (isWide(value)) return 'number'
  return Array.isArray(value) ? 'array' : typeof value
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

/** A copy with some fields replaced; undefined removes a field. */
export function withFields(
  object: JsonObject,
  changes: Readonly<Record<string, JsonValue | undefined>>,
): JsonObject {
  const copy: { [name: string]: JsonValue } = {}
  for (const name in object) {
    const value = Object.hasOwn(changes, name) ? changes[name] : object[name]
    if (value !== undefined) setField(copy, name, value)
  }
  for (const name in changes) {
    const value = changes[name]
    if (value !== undefined && !Object.hasOwn(object, name)) setField(copy, name, value)
  }
  return copy
}

/** Unlike `structuredClone`, this also separates a value that occurs twice, such as a mount. */
export function deepCopy<Value extends JsonValue>(value: Value): Value {
  return parseExact(exactText(value)) as Value
}

/** Sets a field of any name. An assignment to `__proto__` would change the prototype instead. */
export function setField(
  object: { [name: string]: JsonValue },
  name: string,
  value: JsonValue,
): void {
  if (name !== '__proto__') object[name] = value
  else
    Object.defineProperty(object, name, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    })
}

/** An object's keys in ascending order, which most are in already. */
export function sortedKeys(object: JsonObject): readonly string[] {
  const keys = Object.keys(object)
  for (let at = 1; at < keys.length; at++) {
    if ((keys[at - 1] ?? '') > (keys[at] ?? '')) return keys.toSorted()
  }
  return keys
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
  return value === undefined || (typeof value === 'object' && !isWide(value)) ? '' : String(value)
}

/** The string in a field; empty if the field holds none. */
export function textIn(object: JsonObject, name: string): string {
  const value = object[name]
  return typeof value === 'string' ? value : ''
}

/** A field that is a list of strings; empty if it is no list. */
export function textsIn(object: JsonObject, name: string): readonly string[] {
  const value = object[name]
  return Array.isArray(value) ? (value as readonly string[]) : []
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
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (isObject(a)) return isObject(b) && haveSameFields(a, b)
  if (isWide(a) || isWide(b) || isObject(b) || a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (!isSameJson(a[at], b[at])) return false
  return true
}

function haveSameFields(a: JsonObject, b: JsonObject): boolean {
  let count = 0
  for (const name in a) {
    if (!Object.hasOwn(b, name) || !isSameJson(a[name], b[name])) return false
    count++
  }
  return count === Object.keys(b).length
}
