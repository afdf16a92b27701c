import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { enumValues } from '../../api/enums.ts'
import { isObject, textOf } from '../../api/json.ts'
import type { FieldSchema, TypeSchema } from '../../api/schema.ts'
import {
  alsoRequired,
  checkedByParent,
  checkedWhenEmpty,
  fieldRules,
  mayBeEmpty,
} from './field-rules.ts'
import { invalidValue, required, unsupported, type Problem } from './problem.ts'
import { typeRules } from './type-rules.ts'
import { withEffectiveTemplate } from './kinds/workloads/workloads.ts'

/** Top-level fields that are validated separately. */
const VALIDATED_SEPARATELY = new Set(['metadata', 'status'])

/** The rules of one field. */
interface FieldCheck {
  readonly field: FieldSchema
  /** Whether an empty or absent value goes through the rule, as an empty string. */
  readonly isEmptyChecked: boolean
  readonly isNeeded: boolean
  /** Why a field that its schema does not require is needed. For such a field 0 counts as unset. */
  readonly why: string | undefined
  readonly rule: (typeof fieldRules)[string] | undefined
  readonly known: readonly string[] | undefined
}

/** The rules of one type, without the fields that have none. */
interface TypeCheck {
  readonly name: string
  readonly fields: readonly FieldCheck[]
}

const checks = new WeakMap<TypeSchema, TypeCheck>()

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
  const { name, fields } = checkOf(type)
  const object = name === 'apps.StatefulSetSpec' ? withEffectiveTemplate(given) : given
  const found: Problem[] = []
  for (const check of fields) {
    const value = object[check.field.name]
    const isOptional = !check.isNeeded && !check.isEmptyChecked
    if (value === undefined ? isOptional : value === accepted?.[check.field.name]) continue
    const place = at === '' ? check.field.name : `${at}.${check.field.name}`
    for (const problem of fieldProblems(check, value, place)) found.push(problem)
  }
  const own = typeRules[name]?.(object, at, found)
  return own === undefined ? found : found.concat(own)
}

/** The key of a type's rules, which all versions share: `core.Pod` for `core.v1.Pod`. */
export function rulesOf(type: TypeSchema): string {
  return checkOf(type).name
}

function checkOf(type: TypeSchema): TypeCheck {
  const made = checks.get(type)
  if (made !== undefined) return made
  const name = type.name.replace(/\.v[^.]+\./, '.')
  const fields = [...type.byName.values()]
    .filter((field) => !type.isKind || !VALIDATED_SEPARATELY.has(field.name))
    .filter((field) => !checkedByParent.has(`${name}.${field.name}`))
    .map((field): FieldCheck => {
      const key = `${name}.${field.name}`
      const why = alsoRequired[key]
      const isEmptyChecked = checkedWhenEmpty.has(key)
      const isRequired = field.isRequired && !mayBeEmpty.has(key) && !isEmptyChecked
      const isNeeded = why !== undefined || isRequired
      const known = field.enumName === undefined ? undefined : enumValues(field.enumName)
      return { field, isEmptyChecked, isNeeded, why, rule: fieldRules[key], known }
    })
    .filter(({ field, isNeeded, rule, known }) => isNeeded || (rule ?? known ?? field.object))
  const check = { name, fields }
  checks.set(type, check)
  return check
}

function fieldProblems(
  check: FieldCheck,
  value: JsonValue | undefined,
  at: string,
): readonly Problem[] {
  const { field, isNeeded, why } = check
  if (isMissing(value) || (value === 0 && why !== undefined)) {
    if (isNeeded) return [required(at, why)]
    return check.isEmptyChecked ? valueProblems(check, value ?? '', at) : []
  }
  if (field.shape === 'single') return valueProblems(check, value ?? null, at)
  return valuesOf(field, value, at).flatMap(([place, one]) => valueProblems(check, one, place))
}

function valueProblems(
  { field, rule, known }: FieldCheck,
  value: JsonValue,
  at: string,
): readonly Problem[] {
  const wrong = rule?.(value)
  if (wrong !== undefined) return [invalidValue(at, value, wrong)]
  if (known?.includes(textOf(value)) === false) return [unsupported(at, textOf(value), known)]
  return field.object !== undefined && isObject(value)
    ? typeProblems(field.object(), value, at)
    : []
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
