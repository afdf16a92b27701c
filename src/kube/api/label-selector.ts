import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { selects, type Requirement } from './selector.ts'
import { entryOf, isObject, textOf } from './json.ts'

const OPERATORS: Readonly<Record<string, Requirement['operator']>> = {
  In: 'in',
  NotIn: 'notIn',
  Exists: 'exists',
  DoesNotExist: 'missing',
}

/** Whether a `LabelSelector` matches these labels. An empty one matches all, an absent one none. */
export function labelsMatch(
  selector: JsonValue | undefined,
  labels: JsonValue | undefined,
): boolean {
  if (!isObject(selector)) return false
  const { matchLabels, matchExpressions } = selector
  const plain = Object.entries(isObject(matchLabels) ? matchLabels : {}).map(
    ([key, value]): Requirement => ({ key, operator: 'in', values: [textOf(value)] }),
  )
  const expressions = Array.isArray(matchExpressions)
    ? (matchExpressions as readonly JsonObject[]).map(({ key, operator, values }): Requirement => ({
        key: textOf(key),
        operator: entryOf(OPERATORS, textOf(operator)) ?? 'in',
        values: Array.isArray(values) ? values.map(String) : [],
      }))
    : []
  const known = isObject(labels) ? labels : {}
  return selects([...plain, ...expressions], (key) => entryOf(known, key) as string | undefined)
}
