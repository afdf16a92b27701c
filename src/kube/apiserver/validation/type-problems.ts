import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { enumValues } from '../../api/enums.ts'
import { isObject, textOf } from '../../api/json.ts'
import type { FieldSchema, TypeSchema } from '../../api/schema.ts'
import { alsoRequired, fieldRules, mayBeEmpty } from './field-rules.ts'
import { invalidValue, required, unsupported, type Problem } from './problem.ts'
import { typeRules } from './type-rules.ts'
import { withEffectiveTemplate } from './kinds/workloads.ts'

/** Top-level fields that are validated separately. */
const VALIDATED_SEPARATELY = new Set(['metadata', 'status'])

/**
 * Validates an object at the path `at`, recursively. Rules belong to types, so a PodSpec is checked
 * the same way wherever it is embedded. Fields that it shares with `accepted` are skipped.
 */
export function typeProblems(
  type: TypeSchema,
  given: JsonObject,
  at = '',
  accepted?: JsonObject,
): readonly Problem[] {
  const name = rulesOf(type)
  const object = name === 'apps.StatefulSetSpec' ? withEffectiveTemplate(given) : given
  const found: Problem[] = []
  for (const field of type.byName.values()) {
    if (type.isKind && VALIDATED_SEPARATELY.has(field.name)) continue
    const value = object[field.name]
    if (value !== undefined && value === accepted?.[field.name]) continue
    const place = at === '' ? field.name : `${at}.${field.name}`
    found.push(...fieldProblems(`${name}.${field.name}`, field, value, place))
  }
  return [...found, ...(typeRules[name]?.(object, at) ?? [])]
}

/** The key of a type's rules, which all versions share: `core.Pod` for `core.v1.Pod`. */
export function rulesOf({ name }: TypeSchema): string {
  return name.replace(/\.v[^.]+\./, '.')
}

function fieldProblems(
  name: string,
  field: FieldSchema,
  value: JsonValue | undefined,
  at: string,
): readonly Problem[] {
  const why = alsoRequired[name]
  if (isMissing(value) || (value === 0 && why !== undefined)) {
    const isNeeded = why !== undefined || (field.isRequired && !mayBeEmpty.has(name))
    return isNeeded ? [required(at, why)] : []
  }
  const rule = fieldRules[name]
  const known = field.enumName === undefined ? undefined : enumValues(field.enumName)
  return valuesOf(field, value, at).flatMap(([place, one]) => {
    const wrong = rule?.(one)
    if (wrong !== undefined) return [invalidValue(place, one, wrong)]
    if (known?.includes(textOf(one)) === false) return [unsupported(place, textOf(one), known)]
    return field.object !== undefined && isObject(one)
      ? typeProblems(field.object(), one, place)
      : []
  })
}

function isMissing(value: JsonValue | undefined): boolean {
  if (value === undefined || value === null || value === '') return true
  return Array.isArray(value) && value.length === 0
}

/** The value, or each of those in a list or a map, with its path. */
export function valuesOf(
  { shape }: FieldSchema,
  value: JsonValue | undefined,
  at: string,
): readonly (readonly [place: string, value: JsonValue])[] {
  if (shape === 'single' || value === undefined) return [[at, value ?? null]]
  if (Array.isArray(value)) {
    return (value as readonly JsonValue[]).map((item, index) => [`${at}[${index}]`, item] as const)
  }
  return Object.entries(isObject(value) ? value : {}).map(([key, item]) => [`${at}[${key}]`, item])
}
