import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { dependentDefaults } from './dependent-defaults.ts'
import type { FieldSchema, TypeSchema } from './schema.ts'
import { isObject } from './json.ts'

type Draft = { [name: string]: JsonValue }

/**
 * Fills in the defaults of unset fields. A type has the same defaults wherever it is embedded.
 * Defaults that depend on other fields are in `dependentDefaults`.
 */
export function withDefaults(type: TypeSchema, object: JsonObject): JsonObject {
  return fill(type, object, false)
}

function fill(type: TypeSchema, object: JsonObject, isTemplate: boolean): JsonObject {
  if (!hasDefaults(type)) return object
  const dependent = isTemplate ? undefined : dependentDefaults[type.name]
  const filled: Draft = { ...object, ...dependent?.(object) }
  for (const field of type.byName.values()) {
    const { name } = field
    if (field.keepsNull && filled[name] === null) continue
    const value = filled[name] ?? (isTemplate ? undefined : (field.filled as JsonValue | undefined))
    const inner = fillField(type.name, field, value)
    if (inner !== undefined) filled[name] = inner
  }
  return filled
}

function fillField(
  owner: string,
  field: FieldSchema,
  value: JsonValue | undefined,
): JsonValue | undefined {
  const { shape, isPointer, nested } = field
  if (nested !== undefined) return withEach(value, (item) => fillField(owner, nested, item) ?? item)
  const type = field.object?.()
  if (type === undefined || !hasDefaults(type)) return value
  if (shape === 'single') {
    // In a CronJob's job template only the pod template is defaulted; the rest when a Job is
    // created.
    const isTemplate = owner === 'batch.v1.JobTemplateSpec'
    if (isObject(value)) return fill(type, value, isTemplate)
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
