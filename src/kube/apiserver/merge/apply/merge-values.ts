import type { JsonValue } from '../../../../proto/index.ts'
import type { FieldTree } from './field-tree.ts'
import { mergedOrder } from './merged-order.ts'
import { allPartsOf, partsOf, type Place } from './place.ts'
import { isObject } from '../../../api/json.ts'

/** The live value with all that a configuration states in its place. */
export function mergeValues(
  place: Place,
  live: JsonValue | undefined,
  config: JsonValue,
): JsonValue {
  const stated = partsOf(place, config)
  const there = partsOf(place, live)
  if (stated === undefined || there === undefined || config === null) return config
  if (place.type === 'set' || place.type === 'keyed') return mergeItems(place, live, config)
  const merged: { [name: string]: JsonValue } = isObject(live) ? { ...live } : {}
  for (const [step, part] of stated) {
    merged[step.slice(2)] = mergeValues(part.place, there.get(step)?.value, part.value)
  }
  return merged
}

/**
 * The configuration's items in its order, and the others where they stood. One that is there
 * several times, as an update may leave it, stays so until it is stated.
 */
function mergeItems(place: Place, live: JsonValue | undefined, config: JsonValue): JsonValue {
  const stated = partsOf(place, config) ?? new Map<string, never>()
  const there = new Map<string, JsonValue | undefined>()
  for (const [at, [step, { value }]] of (allPartsOf(place, live) ?? []).entries()) {
    if (!there.has(step)) there.set(step, value)
    else if (stated.has(step)) there.set(step, undefined)
    else there.set(`${step} ${at}`, value)
  }
  return mergedOrder([...there.keys()], [...stated.keys()]).map((step) => {
    const part = stated.get(step)
    const old = there.get(step)
    return part === undefined ? (old ?? null) : mergeValues(part.place, old, part.value)
  })
}

/** The value without the members of `removed`; a part in `kept`, or with such in it, stays. */
export function removeFields(
  place: Place,
  value: JsonValue,
  removed: FieldTree,
  kept: FieldTree,
): JsonValue {
  if (removed.inner.size === 0) return value
  const isField = place.type === 'fields' || place.type === 'untyped'
  const isGone = (step: string): boolean => {
    const other = kept.inner.get(step)
    // An item stays for whoever has it as a whole, a field also for who has something in it.
    const isKept = isField ? other !== undefined : other?.isMember === true
    return removed.inner.get(step)?.isMember === true && !isKept
  }
  const inside = (step: string, inner: Place, item: JsonValue): JsonValue => {
    const gone = removed.inner.get(step)
    const still = kept.inner.get(step) ?? { isMember: false, inner: new Map() }
    return gone === undefined ? item : removeFields(inner, item, gone, still)
  }
  const parts = allPartsOf(place, value)
  if (parts === undefined) return value
  const left = parts.filter(([step]) => !isGone(step))
  if (place.type === 'set' || place.type === 'keyed') {
    return left.map(([step, part]) => inside(step, part.place, part.value))
  }
  const entries = left.flatMap(([step, part]): readonly (readonly [string, JsonValue])[] => {
    const item = inside(step, part.place, part.value)
    // What has lost all that was in it goes with that.
    return item === part.value || !isEmpty(item) ? [[step.slice(2), item]] : []
  })
  return Object.fromEntries(entries)
}

function isEmpty(value: JsonValue): boolean {
  return typeof value === 'object' && value !== null && Object.keys(value).length === 0
}
