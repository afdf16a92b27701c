import type { JsonValue } from '../../../../proto/index.ts'
import type { FieldTree } from './field-tree.ts'
import { mergedOrder } from './merged-order.ts'
import { allPartsOf, partsOf, type Topology } from './topology.ts'
import { isObject } from '../../../api/json.ts'

/** Merges an applied configuration into the live value. */
export function mergeValues(
  topology: Topology,
  live: JsonValue | undefined,
  config: JsonValue,
): JsonValue {
  const stated = partsOf(topology, config)
  const there = partsOf(topology, live)
  if (stated === undefined || there === undefined || config === null) return config
  if (topology.type === 'set' || topology.type === 'keyed')
    return mergeItems(topology, live, config)
  const merged: { [name: string]: JsonValue } = isObject(live) ? { ...live } : {}
  for (const [step, part] of stated) {
    merged[step.slice(2)] = mergeValues(part.topology, there.get(step)?.value, part.value)
  }
  return merged
}

/**
 * Merges a set or keyed list: applied items take the configuration's order, and the others keep
 * their positions. Duplicates, which an update can create, remain until their key is applied.
 */
function mergeItems(topology: Topology, live: JsonValue | undefined, config: JsonValue): JsonValue {
  const stated = partsOf(topology, config) ?? new Map<string, never>()
  const there = new Map<string, JsonValue | undefined>()
  for (const [at, [step, { value }]] of (allPartsOf(topology, live) ?? []).entries()) {
    if (!there.has(step)) there.set(step, value)
    else if (stated.has(step)) there.set(step, undefined)
    else there.set(`${step} ${at}`, value)
  }
  return mergedOrder([...there.keys()], [...stated.keys()]).map((step) => {
    const part = stated.get(step)
    const old = there.get(step)
    return part === undefined ? (old ?? null) : mergeValues(part.topology, old, part.value)
  })
}

/** Removes the paths in `removed` from a value, except those that `kept` still needs. */
export function removeFields(
  topology: Topology,
  value: JsonValue,
  removed: FieldTree,
  kept: FieldTree,
): JsonValue {
  if (removed.inner.size === 0) return value
  const isField = topology.type === 'fields' || topology.type === 'untyped'
  const isGone = (step: string): boolean => {
    const other = kept.inner.get(step)
    // An item stays if a manager owns the item itself; a field also if one owns a path below it.
    const isKept = isField ? other !== undefined : other?.isMember === true
    return removed.inner.get(step)?.isMember === true && !isKept
  }
  const inside = (step: string, inner: Topology, item: JsonValue): JsonValue => {
    const gone = removed.inner.get(step)
    const still = kept.inner.get(step) ?? { isMember: false, inner: new Map() }
    return gone === undefined ? item : removeFields(inner, item, gone, still)
  }
  const parts = allPartsOf(topology, value)
  if (parts === undefined) return value
  const left = parts.filter(([step]) => !isGone(step))
  if (topology.type === 'set' || topology.type === 'keyed') {
    return left.map(([step, part]) => inside(step, part.topology, part.value))
  }
  const entries = left.flatMap(([step, part]): readonly (readonly [string, JsonValue])[] => {
    const item = inside(step, part.topology, part.value)
    // A field that the removal has emptied is removed too.
    return item === part.value || !isEmpty(item) ? [[step.slice(2), item]] : []
  })
  return Object.fromEntries(entries)
}

function isEmpty(value: JsonValue): boolean {
  return typeof value === 'object' && value !== null && Object.keys(value).length === 0
}
