import { isDeepStrictEqual } from 'node:util'
import { errorText } from '../../../base/index.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import {
  duplicate,
  forbidden,
  invalidValue,
  required,
  type Problem,
} from '../validation/problem.ts'
import { isObject, objectsOf, textIn } from '../../api/json.ts'
import { isOverBudget, renewBudget } from '../cel/budget.ts'
import { celRule, optional } from '../cel/cel.ts'
import { celValue, schemaOf } from '../cel/values.ts'
import { formerItems } from './unchanged.ts'

const BUDGET_EXCEEDED =
  'validation failed due to running out of cost budget, no further validation rules will be run'

/** Evaluates a CRD's `x-kubernetes-validations` on an object; `live` supplies `oldSelf`. */
export function ruleProblems(
  schema: JsonObject,
  object: JsonObject,
  live: JsonObject | undefined,
): readonly Problem[] {
  renewBudget()
  return within(schema, object, live, '')
}

function within(
  schema: JsonObject,
  value: JsonValue,
  live: JsonValue | undefined,
  at: string,
): readonly Problem[] {
  if (value === null || isOverBudget()) return []
  const own = objectsOf(schema['x-kubernetes-validations']).flatMap((rule) => {
    return isOverBudget() ? [] : evaluate(rule, schema, value, live, at)
  })
  return [...own, ...inside(schema, value, live, at)]
}

function inside(
  schema: JsonObject,
  value: JsonValue,
  live: JsonValue | undefined,
  at: string,
): readonly Problem[] {
  if (Array.isArray(value)) {
    // Items without keys have no `oldSelf`. They count as unchanged if the whole list is.
    if (schema['x-kubernetes-list-type'] !== 'map' && isDeepStrictEqual(value, live)) return []
    const items = isObject(schema['items']) ? schema['items'] : {}
    const former = formerItems(schema, live)
    return (value as readonly JsonValue[]).flatMap((item, index) =>
      within(items, item, former(item), `${at}[${index}]`),
    )
  }
  if (!isObject(value)) return []
  return Object.entries(value).flatMap(([name, inner]) => {
    const before = isObject(live) ? live[name] : undefined
    return within(schemaOf(schema, name), inner, before, at === '' ? name : `${at}.${name}`)
  })
}

function evaluate(
  rule: JsonObject,
  schema: JsonObject,
  value: JsonValue,
  live: JsonValue | undefined,
  at: string,
): readonly Problem[] {
  const text = textIn(rule, 'rule')
  const isOptional = rule['optionalOldSelf'] === true
  const usesOld = /\boldSelf\b/.test(text)
  if (usesOld && live === undefined && !isOptional) return []
  // Ratcheting: an unchanged value passes, so that a newer rule does not block other updates.
  if (!usesOld && isDeepStrictEqual(value, live)) return []
  const before = live === undefined ? undefined : celValue(schema, live)
  const variables = {
    self: celValue(schema, value),
    ...(usesOld ? { oldSelf: isOptional ? optional(before) : before } : {}),
  }
  const shown = typeof value === 'object' ? textIn(schema, 'type') || 'object' : value
  try {
    const holds = celRule(text)(variables)
    if (isOverBudget()) return [invalidValue(at, shown, BUDGET_EXCEEDED)]
    return holds === true ? [] : [broken(rule, shown, at, messageOf(rule, variables))]
  } catch (error) {
    const said = textIn(rule, 'message') || text
    const why = `${errorText(error).split('\n', 1)[0] ?? ''} evaluating rule: ${said.trim()}`
    return [invalidValue(at, shown, isOverBudget() ? BUDGET_EXCEEDED : why)]
  }
}

function messageOf(rule: JsonObject, variables: Readonly<Record<string, unknown>>): string {
  const expression = textIn(rule, 'messageExpression')
  const fallback = textIn(rule, 'message') || `failed rule: ${textIn(rule, 'rule').trim()}`
  if (expression === '') return fallback
  try {
    const text = celRule(expression)(variables)
    return typeof text === 'string' && text.trim() !== '' ? text : fallback
  } catch {
    return fallback
  }
}

function broken(rule: JsonObject, value: JsonValue, at: string, why: string): Problem {
  const field = `${at}${textIn(rule, 'fieldPath')}`.replace(/^\./, '')
  switch (rule['reason']) {
    case 'FieldValueForbidden':
      return forbidden(field, why)
    case 'FieldValueRequired':
      return required(field, why)
    case 'FieldValueDuplicate':
      return duplicate(field, value)
    default:
      return invalidValue(field, value, why)
  }
}
