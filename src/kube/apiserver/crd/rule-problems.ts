import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { entryOf, isObject, isSameJson, partOf, textIn } from '../../api/json.ts'
import { CelCostBudget } from '../cel/cost/meter.ts'
import { schemaOf } from '../cel/schema/json-values.ts'
import type { FieldProblem } from '../validation/problem.ts'
import { combinedRules, compileRules, hasRules, type CompiledCrdRule } from './compiled-rules.ts'
import { judge, subjectOf } from './rule-verdict.ts'
import { formerItems, isEquivalent } from './unchanged.ts'

/** The run-time cost that all rules on one object may use. */
const OBJECT_BUDGET = 10_000_000

/** Rules are compiled when an object first has a value for them. */
const compiled = new WeakMap<JsonObject, readonly CompiledCrdRule[]>()

/** A value of the object, with its schema and its previous version. */
interface CrdValueWithSchema {
  readonly schema: JsonObject
  readonly value: JsonValue
  readonly live: JsonValue | undefined
  readonly at: string
  /** An item without keys has no previous version, and is unchanged if its whole list is. */
  readonly isKept: boolean
}

/**
 * Evaluates a CRD's `x-kubernetes-validations` on an object; `live` supplies `oldSelf`. A rule that
 * fails on an unchanged value only warns, so that a newer rule does not block other updates.
 */
export function ruleProblems(
  schema: JsonObject,
  object: JsonObject,
  live: JsonObject | undefined,
  warn: (text: string) => void,
): readonly FieldProblem[] {
  const budget = new CelCostBudget(OBJECT_BUDGET)
  const found: FieldProblem[] = []
  for (const place of placesIn({ schema, value: object, live, at: '', isKept: false })) {
    const subject = subjectOf(place.schema, place.at, place.value, place.live ?? undefined)
    for (const step of combinedRules(place.schema)) {
      warn(`${place.at || '<nil>'}: the definition's rules within ${step} are not evaluated`)
    }
    for (const rule of rulesOf(place)) {
      if (rule.program !== undefined && rule.problem !== undefined) warn(illTyped(rule))
      const verdict = judge(rule, subject, budget)
      if (verdict === undefined) continue
      const { problem, isTooExpensive } = verdict
      if (!rule.usesOldSelf && budget.left >= 0 && isUnchanged(place)) {
        warn(`${problem.field}: ${firstLine(problem.message)}`)
        continue
      }
      found.push(problem)
      if (isTooExpensive) return found
    }
  }
  return found
}

function rulesOf({ schema, at }: CrdValueWithSchema): readonly CompiledCrdRule[] {
  return compiled.getOrInsertComputed(schema, () => compileRules(schema, at === '').rules)
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? ''
}

/** Only a definition that was stored before rules were type-checked can have such a rule. */
function illTyped({ rule, problem = '' }: CompiledCrdRule): string {
  const text = JSON.stringify(textIn(rule, 'rule'))
  return `the definition's rule ${text} is evaluated without type checking: ${firstLine(problem)}`
}

function isUnchanged({ schema, value, live, at, isKept }: CrdValueWithSchema): boolean {
  if (at !== '' || !isObject(value) || !isObject(live))
    return isKept || isEquivalent(schema, value, live)
  // A rule on the whole object must not keep a finalizer from being removed.
  const content = (object: JsonObject): JsonObject => {
    const { labels = null, annotations = null } = partOf(object, 'metadata')
    return { ...object, metadata: { labels, annotations } }
  }
  return isEquivalent(schema, content(value), content(live))
}

/** Yields the values that have rules, each before those within it. */
function* placesIn(place: CrdValueWithSchema): Generator<CrdValueWithSchema> {
  const { schema, value, live, at } = place
  if (value === null || !hasRules(schema)) return
  if ('x-kubernetes-validations' in schema || combinedRules(schema).length > 0) yield place
  if (Array.isArray(value)) {
    const isKeyed = schema['x-kubernetes-list-type'] === 'map'
    const isKept = place.isKept || (!isKeyed && isSameJson(value, live))
    const former = formerItems(schema, live)
    const items = partOf(schema, 'items')
    for (const [index, item] of (value as readonly JsonValue[]).entries()) {
      yield* placesIn({
        schema: items,
        value: item,
        live: former(item),
        at: `${at}[${index}]`,
        isKept,
      })
    }
  } else if (isObject(value)) {
    const isMap = isObject(schema['additionalProperties'])
    for (const [name, inner] of Object.entries(value)) {
      yield* placesIn({
        schema: schemaOf(schema, name),
        value: inner,
        live: isObject(live) ? entryOf(live, name) : undefined,
        at: isMap ? `${at}[${name}]` : at === '' ? name : `${at}.${name}`,
        isKept: place.isKept,
      })
    }
  }
}
