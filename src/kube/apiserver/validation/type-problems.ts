import { ruleFor, type ApiFieldName } from './fields.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { enumValues } from '../../api/enums.ts'
import {
  SchemaFieldTraversal,
  type SchemaFieldTraversalStep,
} from '../../api/schema-field-traversal.ts'
import { isObject, textOf } from '../../api/json.ts'
import type { ApiTypeSchema } from '../../api/schema.ts'
import {
  alsoRequired,
  checkedByParent,
  checkedWhenEmpty,
  fieldRules,
  mayBeEmpty,
} from './field-rules.ts'
import { invalidValue, required, unsupported } from './problem.ts'
import type { FieldProblem, FieldProblems, TypeValidationRule } from './problem.ts'
import { typeRules } from './type-rules.ts'
import type { ValueValidationRule } from './value-rules.ts'
import { withEffectiveTemplate } from './kinds/workloads/workloads.ts'

/** Top-level fields that are validated separately. */
const VALIDATED_SEPARATELY = new Set(['metadata', 'status'])

/** The rules of one field. */
interface CompiledFieldRules extends SchemaFieldTraversalStep {
  /** Whether an empty or absent value goes through the rule, as an empty string. */
  readonly isEmptyChecked: boolean
  readonly isNeeded: boolean
  /** Why a field that its schema does not require is needed. For such a field 0 counts as unset. */
  readonly why: string | undefined
  readonly rule: ValueValidationRule | undefined
  readonly known: readonly string[] | undefined
}

/** The rules of one type, without the fields that have none. */
interface CompiledTypeRules {
  readonly name: string
  readonly fields: SchemaFieldTraversal<CompiledFieldRules>
  readonly rule: TypeValidationRule<JsonObject> | undefined
}

const checks = new WeakMap<ApiTypeSchema, CompiledTypeRules>()

/**
 * Validates an object at the path `at`, recursively. Rules belong to types, so a PodSpec is checked
 * the same way wherever it is embedded. Fields that it shares with `accepted` are skipped.
 */
export function typeProblems(
  type: ApiTypeSchema,
  given: JsonObject,
  at = '',
  accepted?: JsonObject,
): FieldProblems {
  const { name, fields, rule } = checkOf(type)
  const object: JsonObject = name === 'apps.StatefulSetSpec' ? withEffectiveTemplate(given) : given
  const found: FieldProblem[] = []
  for (const check of fields.stepsFor(object)) {
    const value = object[check.field.name]
    if (value !== undefined && value === accepted?.[check.field.name]) continue
    checkField(check, value, at === '' ? check.field.name : `${at}.${check.field.name}`, found)
  }
  const own = rule?.(object, at, found)
  return own === undefined || own.length === 0 ? found : found.concat(own)
}

/** The key of a type's rules, which all versions share: `core.Pod` for `core.v1.Pod`. */
export function rulesOf(type: ApiTypeSchema): string {
  return checkOf(type).name
}

function checkOf(type: ApiTypeSchema): CompiledTypeRules {
  const made = checks.get(type)
  if (made !== undefined) return made
  const name = type.name.replace(/\.v[^.]+\./, '.')
  const fields = [...type.byName.values()]
    .filter((field) => !type.isKind || !VALIDATED_SEPARATELY.has(field.name))
    .filter((field) => !checkedByParent.has(`${name}.${field.name}`))
    .map((field): CompiledFieldRules => {
      const key = `${name}.${field.name}` as ApiFieldName
      const why = alsoRequired[key]
      const isEmptyChecked = checkedWhenEmpty.has(key)
      const isRequired = field.isRequired && !mayBeEmpty.has(key) && !isEmptyChecked
      const isNeeded = why !== undefined || isRequired
      const known = field.enumName === undefined ? undefined : enumValues(field.enumName)
      const isAlways = isNeeded || isEmptyChecked
      return { field, isAlways, isEmptyChecked, isNeeded, why, rule: fieldRules[key], known }
    })
    .filter(({ field, isNeeded, rule, known }) => isNeeded || (rule ?? known ?? field.object))
  const check = {
    name,
    fields: new SchemaFieldTraversal(fields),
    rule: ruleFor<TypeValidationRule<JsonObject>>(typeRules, name),
  }
  checks.set(type, check)
  return check
}

function checkField(
  check: CompiledFieldRules,
  value: JsonValue | undefined,
  at: string,
  found: FieldProblem[],
): void {
  const { field, isNeeded, why } = check
  if (isMissing(value) || (value === 0 && why !== undefined)) {
    if (isNeeded) found.push(required(at, why))
    else if (check.isEmptyChecked) checkValue(check, value ?? '', at, found)
  } else if (field.shape === 'single') checkValue(check, value ?? null, at, found)
  else forEachValue(value, at, (one, place) => checkValue(check, one, place, found))
}

function checkValue(
  { field, rule, known }: CompiledFieldRules,
  value: JsonValue,
  at: string,
  found: FieldProblem[],
): void {
  const wrong = rule?.(value)
  if (wrong !== undefined) found.push(invalidValue(at, value, wrong))
  else if (known?.includes(textOf(value)) === false) {
    found.push(unsupported(at, textOf(value), known))
  } else if (field.object !== undefined && isObject(value)) {
    for (const problem of typeProblems(field.object(), value, at)) found.push(problem)
  }
}

function isMissing(value: JsonValue | undefined): boolean {
  if (value === undefined || value === null || value === '') return true
  return Array.isArray(value) && value.length === 0
}

/** Visits the values in a list or a map, each with its path. */
export function forEachValue(
  values: JsonValue | undefined,
  at: string,
  visit: (value: JsonValue, place: string) => void,
): void {
  if (typeof values !== 'object' || values === null) return
  if (isObject(values)) for (const key in values) visit(values[key] ?? null, `${at}[${key}]`)
  else values.forEach((item, index) => visit(item, `${at}[${index}]`))
}
