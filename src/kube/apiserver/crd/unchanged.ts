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
  if (isSameJson(value, live)) return [at]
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
