import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import type { ApiFieldSchema, ApiTypeSchema } from '../../../api/schema.ts'
import { isObject } from '../../../api/json.ts'
import { exactText } from '../../../api/numbers/exact-json.ts'

/** The merge topology of a value: how its ownership can be split between managers. */
export type MergeTopology =
  /** Atomic: owned as a whole. */
  | { readonly type: 'leaf' }
  | { readonly type: 'fields'; readonly fields: ApiTypeSchema }
  | { readonly type: 'map'; readonly inner: MergeTopology }
  | { readonly type: 'set' }
  | { readonly type: 'keyed'; readonly keys: readonly string[]; readonly items: ApiTypeSchema }
  /** Without a schema: objects are owned field by field, and all other values are atomic. */
  | { readonly type: 'untyped' }

const LEAF: MergeTopology = { type: 'leaf' }
const UNTYPED: MergeTopology = { type: 'untyped' }

/** The topology of an object of this type. */
export function rootTopology(fields: ApiTypeSchema): MergeTopology {
  return { type: 'fields', fields }
}

/** The topology of a field's value. */
export function topologyOf(field: ApiFieldSchema): MergeTopology {
  const { shape, relation, keys } = field
  if (relation === 'set') return { type: 'set' }
  if (relation === 'atomic') return LEAF
  const items = field.object?.()
  if (relation === 'keyed' && items !== undefined) return { type: 'keyed', keys, items }
  if (shape === 'map') return { type: 'map', inner: mapValueTopology(field) }
  if (items === undefined) return field.scalar === 'raw' ? UNTYPED : LEAF
  return relation === 'granular' ? rootTopology(items) : valueTopology(items)
}

function mapValueTopology({ nested, object }: ApiFieldSchema): MergeTopology {
  if (nested !== undefined) return topologyOf(nested)
  return object === undefined ? LEAF : valueTopology(object())
}

function valueTopology(type: ApiTypeSchema): MergeTopology {
  return type.isAtomic ? LEAF : rootTopology(type)
}

/** A field, map entry or list item that can be owned separately. */
export interface OwnableFieldValue {
  readonly topology: MergeTopology
  readonly value: JsonValue
}

/** The parts of a value by path element, in order; undefined for an atomic value. */
export function partsOf(
  topology: MergeTopology,
  value: JsonValue | undefined,
): ReadonlyMap<string, OwnableFieldValue> | undefined {
  const parts = allPartsOf(topology, value)
  if (parts === undefined) return undefined
  const distinct = new Map(parts)
  return distinct.size === parts.length ? distinct : withRepeatsJoined(parts)
}

/** List items that share a key are owned together, as one atomic value. */
function withRepeatsJoined(
  parts: readonly (readonly [string, OwnableFieldValue])[],
): ReadonlyMap<string, OwnableFieldValue> {
  const joined = new Map<string, OwnableFieldValue>()
  const repeats = new Map<string, JsonValue[]>()
  for (const [step, part] of parts) {
    const values = repeats.getOrInsert(step, [])
    values.push(part.value)
    joined.set(step, values.length === 1 ? part : { topology: LEAF, value: values })
  }
  return joined
}

/** The path element of a field or a map entry, and the topology of its value. */
export interface FieldPathChild {
  readonly step: string
  readonly topology: MergeTopology
}

const stepsByType = new WeakMap<ApiTypeSchema, ReadonlyMap<string, FieldPathChild>>()

/** Whether the parts of a value are the fields of an object, which `stepTo` describes. */
export function hasFields(topology: MergeTopology, value: JsonValue | undefined): boolean {
  if (topology.type === 'untyped') return value === undefined || isObject(value)
  return topology.type === 'fields' || topology.type === 'map'
}

/** The step to a field or a map entry. Those of a type's fields are made once. */
export function stepTo(of: MergeTopology, name: string): FieldPathChild {
  if (of.type === 'map') return { step: `f:${name}`, topology: of.inner }
  if (of.type !== 'fields') return { step: `f:${name}`, topology: UNTYPED }
  const { fields } = of
  const known = (stepsByType.get(fields) ?? prepareSteps(fields)).get(name)
  return known ?? { step: `f:${name}`, topology: fields.keepsUnknown ? UNTYPED : LEAF }
}

function prepareSteps(type: ApiTypeSchema): ReadonlyMap<string, FieldPathChild> {
  const steps = new Map<string, FieldPathChild>()
  for (const [name, field] of type.byName) {
    steps.set(name, { step: `f:${name}`, topology: topologyOf(field) })
  }
  stepsByType.set(type, steps)
  return steps
}

/** Like `partsOf`, but keeps list items that have the same path element. */
export function allPartsOf(
  topology: MergeTopology,
  value: JsonValue | undefined,
): readonly (readonly [step: string, part: OwnableFieldValue])[] | undefined {
  switch (topology.type) {
    case 'leaf':
      return undefined
    case 'fields':
    case 'map':
    case 'untyped':
      if (!hasFields(topology, value)) return undefined
      return Object.entries(isObject(value) ? value : {}).map(([name, inner]) => {
        const to = stepTo(topology, name)
        return [to.step, { topology: to.topology, value: inner }]
      })
    case 'set':
      return itemsOf(value).map((item) => [`v:${exactText(item)}`, { topology: LEAF, value: item }])
    default:
      return itemsOf(value).map((item) => {
        const inner = valueTopology(topology.items)
        return [keyStep(topology, isObject(item) ? item : {}), { topology: inner, value: item }]
      })
  }
}

/** The `k:` path element of a list item. An absent key takes its default, if it has one. */
export function keyStep(
  { keys, items }: Extract<MergeTopology, { type: 'keyed' }>,
  item: JsonObject,
): string {
  let named = ''
  for (const key of keys.length > 1 ? keys.toSorted() : keys) {
    const field = items.byName.get(key)
    const given = item[key] ?? field?.filled
    if (given === undefined && field?.isPointer === true && keys.length > 1) continue
    const value = given ?? (field?.scalar === 'string' ? '' : null)
    named += `${named === '' ? '' : ','}${JSON.stringify(key)}:${exactText(value)}`
  }
  return `k:{${named}}`
}

function itemsOf(value: JsonValue | undefined): readonly JsonValue[] {
  return Array.isArray(value) ? value : []
}
