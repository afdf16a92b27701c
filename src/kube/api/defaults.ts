import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { dependentDefaults } from './dependent-defaults.ts'
import { SchemaFieldTraversal, type SchemaFieldTraversalStep } from './schema-field-traversal.ts'
import type { ApiFieldSchema, ApiTypeSchema } from './schema.ts'
import { isObject, isSameJson, setField, withFields } from './json.ts'
import { isWide } from './numbers/wide-integer.ts'

/**
 * Fills in the defaults of unset fields. A type has the same defaults wherever it is embedded.
 * Parts that lack no default are not copied, and those shared with `complete` are not visited.
 */
export function withDefaults(
  type: ApiTypeSchema,
  object: JsonObject,
  complete?: JsonObject,
): JsonObject {
  return fill(type, object, false, complete)
}

function fill(
  type: ApiTypeSchema,
  object: JsonObject,
  isTemplate: boolean,
  complete?: JsonValue,
): JsonObject {
  if (object === complete || !hasDefaults(type)) return object
  let copy: { [name: string]: JsonValue } | undefined
  const dependent = isTemplate ? undefined : dependentDefaults[type.name]?.(object)
  for (const name in dependent) {
    const value = dependent[name]
    if (value === undefined || isSameJson(value, object[name])) continue
    setField((copy ??= withFields(object, {})), name, value)
  }
  for (const { field } of planOf(type).stepsFor(copy ?? object)) {
    const given = (copy ?? object)[field.name]
    if (field.keepsNull && given === null) continue
    let value = isUnset(field, given) && !isTemplate ? (field.filled as JsonValue) : given
    const before = isObject(complete) ? complete[field.name] : undefined
    if (value === undefined || value !== before) {
      value = fillField(type.name, field, value ?? undefined, before)
    }
    if (value === undefined || value === given) continue
    setField((copy ??= withFields(object, {})), field.name, value)
  }
  return copy ?? object
}

/** A field that is always written cannot tell its zero value from an unset one. */
function isUnset(field: ApiFieldSchema, value: JsonValue | undefined): boolean {
  if (value === undefined || value === null) return true
  const isZero = (value === '' || value === 0) && field.isKept && !field.isPointer
  return isZero && !field.isRequired && field.filled !== undefined
}

function fillField(
  owner: string,
  field: ApiFieldSchema,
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

/** Maps the items of a list or a map. Returns `value` itself if none changes. */
function withEach(
  value: JsonValue | undefined,
  each: (item: JsonValue) => JsonValue,
): JsonValue | undefined {
  if (typeof value !== 'object' || value === null || isWide(value)) return value
  const items = isObject(value) ? Object.values(value) : value
  const mapped = items.map(each)
  if (mapped.every((item, at) => item === items[at])) return value
  if (!isObject(value)) return mapped
  return Object.fromEntries(Object.keys(value).map((key, at) => [key, mapped[at] ?? null]))
}

const plans = new WeakMap<ApiTypeSchema, SchemaFieldTraversal<SchemaFieldTraversalStep>>()

/** The fields that have a default, or contain one. */
function planOf(type: ApiTypeSchema): SchemaFieldTraversal<SchemaFieldTraversalStep> {
  let plan = plans.get(type)
  if (plan === undefined) {
    const steps = [...type.byName.values()].filter(isFilled).map((field) => {
      const isStruct = field.shape === 'single' && !field.isPointer
      return { field, isAlways: isStruct || field.filled !== undefined }
    })
    plan = new SchemaFieldTraversal(steps)
    plans.set(type, plan)
  }
  return plan
}

const known = new WeakMap<ApiTypeSchema, boolean>()

/** Whether the type, or any type that it contains, has a default. */
export function hasDefaults(type: ApiTypeSchema): boolean {
  const answer = known.get(type)
  if (answer !== undefined) return answer
  // Ends the recursion of a type that contains itself; its other fields decide.
  known.set(type, false)
  const found =
    dependentDefaults[type.name] !== undefined || [...type.byName.values()].some(isFilled)
  known.set(type, found)
  return found
}

function isFilled({ filled, object, nested }: ApiFieldSchema): boolean {
  if (filled !== undefined) return true
  return nested === undefined ? object !== undefined && hasDefaults(object()) : isFilled(nested)
}
