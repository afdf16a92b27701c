import type { JsonValue } from '../../../../proto/index.ts'
import { isObject, isSameJson } from '../../../api/json.ts'
import { NO_FIELDS, treeOf, union, WHOLE, type FieldTree } from './field-tree.ts'
import { partsOf, type Topology } from './topology.ts'

/** The fields in which two versions of an object differ. */
export interface Changes {
  /** Added or modified. */
  readonly written: FieldTree
  readonly removed: FieldTree
}

const NO_CHANGE: Changes = { written: NO_FIELDS, removed: NO_FIELDS }

/** The fields in which two versions of the value at `topology` differ; absent is undefined. */
export function compareValues(
  topology: Topology,
  before: JsonValue | undefined,
  after: JsonValue | undefined,
): Changes {
  if (isSameJson(before, after)) return NO_CHANGE
  const old = partsOf(topology, before)
  const now = partsOf(topology, after)
  // Two empty values have no parts to compare, but one may be null or absent.
  if (old === undefined || now === undefined || (old.size === 0 && now.size === 0)) {
    return after === undefined
      ? { written: NO_FIELDS, removed: WHOLE }
      : { written: WHOLE, removed: NO_FIELDS }
  }
  const written: [string, FieldTree][] = []
  const removed: [string, FieldTree][] = []
  const compare = (step: string, inner: Topology): void => {
    const changes = compareValues(inner, old.get(step)?.value, now.get(step)?.value)
    if (changes.written !== NO_FIELDS) written.push([step, changes.written])
    if (changes.removed !== NO_FIELDS) removed.push([step, changes.removed])
  }
  for (const [step, part] of now) compare(step, part.topology)
  for (const [step, part] of old) if (!now.has(step)) compare(step, part.topology)
  return {
    written: treeOf(before === undefined, written),
    removed: treeOf(after === undefined, removed),
  }
}

/** Null and an empty object are owned as values; an empty list gives no ownership. */
function saysNothing(value: JsonValue): boolean {
  return value === null || (isObject(value) && Object.keys(value).length === 0)
}

/** The fields that a configuration specifies, which its manager will own. */
export function statedFields(topology: Topology, value: JsonValue): FieldTree {
  const parts = partsOf(topology, value)
  if (parts === undefined) return WHOLE
  // List items and map keys are owned by their presence, struct fields only through their values.
  const isOpen = topology.type !== 'fields'
  const inner = [...parts].map(([step, part]): [string, FieldTree] => {
    const stated = statedFields(part.topology, part.value)
    return [step, isOpen || saysNothing(part.value) ? union(stated, WHOLE) : stated]
  })
  return treeOf(false, inner)
}
