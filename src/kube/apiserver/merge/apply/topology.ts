import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import type { FieldSchema, TypeSchema } from '../../../api/schema.ts'
import { isObject } from '../../../api/json.ts'

/** The merge topology of a value: how its ownership can be split between managers. */
export type Topology =
  /** Atomic: owned as a whole. */
  | { readonly type: 'leaf' }
  | { readonly type: 'fields'; readonly fields: TypeSchema }
  | { readonly type: 'map'; readonly inner: Topology }
  | { readonly type: 'set' }
  | { readonly type: 'keyed'; readonly keys: readonly string[]; readonly items: TypeSchema }
  /** Without a schema: objects are owned field by field, and all other values are atomic. */
  | { readonly type: 'untyped' }

const LEAF: Topology = { type: 'leaf' }
const UNTYPED: Topology = { type: 'untyped' }

/** The topology of an object of this type. */
export function rootTopology(fields: TypeSchema): Topology {
  return { type: 'fields', fields }
}

/** The topology of a field's value. */
export function topologyOf(field: FieldSchema): Topology {
  const { shape, relation, keys } = field
  if (relation === 'set') return { type: 'set' }
  if (relation === 'atomic') return LEAF
  const items = field.object?.()
  if (relation === 'keyed' && items !== undefined) return { type: 'keyed', keys, items }
  if (shape === 'map') return { type: 'map', inner: mapValueTopology(field) }
  if (items === undefined) return field.scalar === 'raw' ? UNTYPED : LEAF
  return relation === 'granular' ? rootTopology(items) : valueTopology(items)
}

function mapValueTopology({ nested, object }: FieldSchema): Topology {
  if (nested !== undefined) return topologyOf(nested)
  return object === undefined ? LEAF : valueTopology(object())
}

function valueTopology(type: TypeSchema): Topology {
  return type.isAtomic ? LEAF : rootTopology(type)
}

/** A field, map entry or list item that can be owned separately. */
export interface Part {
  readonly topology: Topology
  readonly value: JsonValue
}

/** The parts of a value by path element, in order; undefined for an atomic value. */
export function partsOf(
  topology: Topology,
  value: JsonValue | undefined,
): ReadonlyMap<string, Part> | undefined {
  if (topology.type === 'fields' && isObject(value)) return fieldsOf(topology, value)
  const parts = allPartsOf(topology, value)
  if (parts === undefined) return undefined
  const distinct = new Map(parts)
  return distinct.size === parts.length ? distinct : withRepeatsJoined(parts)
}

/** List items that share a key are owned together, as one atomic value. */
function withRepeatsJoined(parts: readonly (readonly [string, Part])[]): ReadonlyMap<string, Part> {
  const joined = new Map<string, Part>()
  const repeats = new Map<string, JsonValue[]>()
  for (const [step, part] of parts) {
    const values = repeats.get(step) ?? []
    repeats.set(step, values)
    values.push(part.value)
    joined.set(step, values.length === 1 ? part : { topology: LEAF, value: values })
  }
  return joined
}

type Steps = ReadonlyMap<string, { readonly step: string; readonly topology: Topology }>

const stepsByType = new WeakMap<TypeSchema, Steps>()

/** The common case of `partsOf`, with the path elements and topologies of each type made once. */
function fieldsOf(
  of: Topology & { type: 'fields' },
  object: JsonObject,
): ReadonlyMap<string, Part> {
  const stepOf = (name: string) => ({ step: `f:${name}`, topology: innerTopology(of, name) })
  let steps = stepsByType.get(of.fields)
  if (steps === undefined) {
    steps = new Map([...of.fields.byName.keys()].map((name) => [name, stepOf(name)]))
    stepsByType.set(of.fields, steps)
  }
  const parts = new Map<string, Part>()
  for (const name of Object.keys(object)) {
    const { step, topology } = steps.get(name) ?? stepOf(name)
    parts.set(step, { topology, value: object[name] ?? null })
  }
  return parts
}

/** Like `partsOf`, but keeps list items that have the same path element. */
export function allPartsOf(
  topology: Topology,
  value: JsonValue | undefined,
): readonly (readonly [step: string, part: Part])[] | undefined {
  switch (topology.type) {
    case 'leaf':
      return undefined
    case 'fields':
    case 'map':
    case 'untyped':
      if (topology.type === 'untyped' && value !== undefined && !isObject(value)) return undefined
      return Object.entries(isObject(value) ? value : {}).map(([name, inner]) => {
        return [`f:${name}`, { topology: innerTopology(topology, name), value: inner }]
      })
    case 'set':
      return itemsOf(value).map((item) => [
        `v:${JSON.stringify(item)}`,
        { topology: LEAF, value: item },
      ])
    default:
      return itemsOf(value).map((item) => {
        const inner = valueTopology(topology.items)
        return [keyStep(topology, isObject(item) ? item : {}), { topology: inner, value: item }]
      })
  }
}

function innerTopology(topology: Topology, name: string): Topology {
  if (topology.type === 'map') return topology.inner
  if (topology.type !== 'fields') return UNTYPED
  const field = topology.fields.byName.get(name)
  if (field !== undefined) return topologyOf(field)
  return topology.fields.keepsUnknown ? UNTYPED : LEAF
}

/** The `k:` path element of a list item. An absent key takes its default. */
export function keyStep(
  { keys, items }: Extract<Topology, { type: 'keyed' }>,
  item: JsonObject,
): string {
  const named = keys.toSorted().map((key): [string, JsonValue] => {
    const field = items.byName.get(key)
    const unset =
      (field?.filled as JsonValue | undefined) ?? (field?.scalar === 'string' ? '' : null)
    return [key, item[key] ?? unset]
  })
  return `k:${JSON.stringify(Object.fromEntries(named))}`
}

function itemsOf(value: JsonValue | undefined): readonly JsonValue[] {
  return Array.isArray(value) ? value : []
}
