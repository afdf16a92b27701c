import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { dependentDefaults } from './dependent-defaults.ts'
import type { FieldSchema, TypeSchema } from './schema.ts'
import { isObject, isSameJson, withFields } from './json.ts'

/**
 * Fills in the defaults of unset fields. A type has the same defaults wherever it is embedded.
 * Parts that lack no default are not copied, and those shared with `complete` are not visited.
 */
export function withDefaults(
  type: TypeSchema,
  object: JsonObject,
  complete?: JsonObject,
): JsonObject {
  return fill(type, object, false, complete)
}

function fill(
  type: TypeSchema,
  object: JsonObject,
  isTemplate: boolean,
  complete?: JsonValue,
): JsonObject {
  if (object === complete || !hasDefaults(type)) return object
  let filled = object
  const set = (name: string, value: JsonValue | undefined): void => {
    if (value === undefined || isSameJson(value, filled[name])) return
    if (filled === object) filled = withFields(object, {})
    Object.assign(filled, { [name]: value })
  }
  const dependent = isTemplate ? undefined : dependentDefaults[type.name]?.(object)
  for (const name in dependent) set(name, dependent[name])
  for (const field of defaultedFields(type)) {
    const given = filled[field.name]
    if (field.keepsNull && given === null) continue
    const value = isUnset(field, given) && !isTemplate ? (field.filled as JsonValue) : given
    const before = isObject(complete) ? complete[field.name] : undefined
    if (value !== undefined && value === before) set(field.name, value)
    else set(field.name, fillField(type.name, field, value ?? undefined, before))
  }
  return filled
}

/** A field that is always written cannot tell its zero value from an unset one. */
function isUnset(field: FieldSchema, value: JsonValue | undefined): boolean {
  if (value === undefined || value === null) return true
  const isZero = (value === '' || value === 0) && field.isKept && !field.isPointer
  return isZero && !field.isRequired && field.filled !== undefined
}

function fillField(
  owner: string,
  field: FieldSchema,
  value: JsonValue | undefined,
  complete?: JsonValue,
): JsonValue | undefined {
  const { shape, isPointer, nested } = field
  if (nested !== undefined) return withEach(value, (item) => fillField(owner, nested, item) ?? item)
  const type = field.object?.()
  if (type === undefined || !hasDefaults(type)) return value
  if (shape === 'single') {
    // In a CronJob's job template only the pod template is defaulted; the rest when a Job is
    // created.
    const isTemplate = owner === 'batch.v1.JobTemplateSpec'
    if (isObject(value)) return fill(type, value, isTemplate, complete)
    return value === undefined && !isPointer ? fill(type, {}, isTemplate) : value
  }
  return withEach(value, (item) => (isObject(item) ? fill(type, item, false) : item))
}

function withEach(
  value: JsonValue | undefined,
  each: (item: JsonValue) => JsonValue,
): JsonValue | undefined {
  if (Array.isArray(value)) return (value as readonly JsonValue[]).map(each)
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, each(item)]))
}

const defaulted = new WeakMap<TypeSchema, readonly FieldSchema[]>()

/** The fields that have a default, or contain one. */
function defaultedFields(type: TypeSchema): readonly FieldSchema[] {
  let fields = defaulted.get(type)
  if (fields === undefined) {
    fields = [...type.byName.values()].filter(isFilled)
    defaulted.set(type, fields)
  }
  return fields
}

const known = new WeakMap<TypeSchema, boolean>()

/** Whether the type, or any type that it contains, has a default. */
export function hasDefaults(type: TypeSchema): boolean {
  const answer = known.get(type)
  if (answer !== undefined) return answer
  // Ends the recursion of a type that contains itself; its other fields decide.
  known.set(type, false)
  const found =
    dependentDefaults[type.name] !== undefined || [...type.byName.values()].some(isFilled)
  known.set(type, found)
  return found
}

function isFilled({ filled, object, nested }: FieldSchema): boolean {
  if (filled !== undefined) return true
  return nested === undefined ? object !== undefined && hasDefaults(object()) : isFilled(nested)
}
