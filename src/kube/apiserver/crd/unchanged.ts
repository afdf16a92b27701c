import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { entryOf, isObject, isSameJson, objectsOf, partOf } from '../../api/json.ts'
import { schemaOf } from '../cel/schema/json-values.ts'
import { exactText } from '../../api/numbers/exact-json.ts'

/**
 * For ratcheting: builds a test of whether an update leaves the value at a JSON pointer unchanged.
 */
export function unchangedIn(
  schema: JsonObject,
  object: JsonObject,
  live: JsonObject | undefined,
): (pointer: string) => boolean {
  const kept = new Set(keptParts(schema, object, live, ''))
  return (pointer) => {
    // A read gives these the version that is asked for, so they say nothing of what is stored.
    if (pointer === '/apiVersion' || pointer === '/kind') return false
    const steps = pointer.split('/')
    return steps.some((_, at) => kept.has(steps.slice(0, at + 1).join('/')))
  }
}

/** The JSON pointers of the largest unchanged subtrees. */
function keptParts(
  schema: JsonObject,
  value: JsonValue,
  live: JsonValue | undefined,
  at: string,
): readonly string[] {
  if (live === undefined) return []
  if (isEquivalent(schema, value, live)) return [at]
  if (!isObject(value) || !isObject(live)) {
    const items: readonly JsonValue[] = Array.isArray(value) ? value : []
    const former = formerItems(schema, live)
    return items.flatMap((item, slot) => {
      return keptParts(partOf(schema, 'items'), item, former(item), `${at}/${slot}`)
    })
  }
  return Object.entries(value).flatMap(([name, inner]) => {
    const step = name.replaceAll('~', '~0').replaceAll('/', '~1')
    return keptParts(schemaOf(schema, name), inner, entryOf(live, name), `${at}/${step}`)
  })
}

/** Whether two values are equal but for the order of the items in their keyed lists. */
export function isEquivalent(
  schema: JsonObject,
  value: JsonValue,
  live: JsonValue | undefined,
): boolean {
  if (isObject(value) && isObject(live) && value !== live) {
    const fields = Object.entries(value)
    return (
      fields.length === Object.keys(live).length &&
      fields.every(([name, one]) => isEquivalent(schemaOf(schema, name), one, entryOf(live, name)))
    )
  }
  if (isSameJson(value, live)) return true
  if (!Array.isArray(value) || !Array.isArray(live) || value.length !== live.length) return false
  const former = formerItems(schema, live)
  return value.every((item: JsonValue) => isEquivalent(partOf(schema, 'items'), item, former(item)))
}

/** Builds a lookup of an item's previous value. Only items of keyed lists can be correlated. */
export function formerItems(
  schema: JsonObject,
  live: JsonValue | undefined,
): (item: JsonValue) => JsonValue | undefined {
  const keys = schema['x-kubernetes-list-map-keys']
  if (!Array.isArray(keys)) return () => undefined
  const keyOf = (item: JsonObject): string => exactText(keys.map((key: string) => item[key]))
  const byKey = new Map(objectsOf(live).map((item) => [keyOf(item), item]))
  return (item) => (isObject(item) ? byKey.get(keyOf(item)) : undefined)
}
