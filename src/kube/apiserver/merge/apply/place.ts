import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import type { FieldSchema, TypeSchema } from '../../../api/schema.ts'
import { isObject } from '../../../api/json.ts'

/** The merge topology of a value: how its ownership can be split between managers. */
export type Place =
  /** Atomic: owned as a whole. */
  | { readonly type: 'leaf' }
  | { readonly type: 'fields'; readonly fields: TypeSchema }
  | { readonly type: 'map'; readonly inner: Place }
  | { readonly type: 'set' }
  | { readonly type: 'keyed'; readonly keys: readonly string[]; readonly items: TypeSchema }
  /** Without a schema: objects are owned field by field, and all other values are atomic. */
  | { readonly type: 'untyped' }

const LEAF: Place = { type: 'leaf' }
const UNTYPED: Place = { type: 'untyped' }

/** The topology of an object of this type. */
export function rootPlace(fields: TypeSchema): Place {
  return { type: 'fields', fields }
}

/** The topology of a field's value. */
export function placeOf(field: FieldSchema): Place {
  const { shape, relation, keys } = field
  if (relation === 'set') return { type: 'set' }
  if (relation === 'atomic') return LEAF
  const items = field.object?.()
  if (relation === 'keyed' && items !== undefined) return { type: 'keyed', keys, items }
  if (shape === 'map') return { type: 'map', inner: mapValuePlace(field) }
  if (items === undefined) return field.scalar === 'raw' ? UNTYPED : LEAF
  return relation === 'granular' ? rootPlace(items) : valuePlace(items)
}

function mapValuePlace({ nested, object }: FieldSchema): Place {
  if (nested !== undefined) return placeOf(nested)
  return object === undefined ? LEAF : valuePlace(object())
}

function valuePlace(type: TypeSchema): Place {
  return type.isAtomic ? LEAF : rootPlace(type)
}

/** A field, map entry or list item that can be owned separately. */
export interface Part {
  readonly place: Place
  readonly value: JsonValue
}

/** The parts of a value by path element, in order; undefined for an atomic value. */
export function partsOf(
  place: Place,
  value: JsonValue | undefined,
): ReadonlyMap<string, Part> | undefined {
  const parts = allPartsOf(place, value)
  return parts === undefined ? undefined : new Map(parts)
}

/** Like `partsOf`, but keeps list items that have the same path element. */
export function allPartsOf(
  place: Place,
  value: JsonValue | undefined,
): readonly (readonly [step: string, part: Part])[] | undefined {
  switch (place.type) {
    case 'leaf':
      return undefined
    case 'fields':
    case 'map':
    case 'untyped':
      if (place.type === 'untyped' && value !== undefined && !isObject(value)) return undefined
      return Object.entries(isObject(value) ? value : {}).map(([name, inner]) => {
        return [`f:${name}`, { place: innerPlace(place, name), value: inner }]
      })
    case 'set':
      return itemsOf(value).map((item) => [
        `v:${JSON.stringify(item)}`,
        { place: LEAF, value: item },
      ])
    default:
      return itemsOf(value).map((item) => {
        const inner = valuePlace(place.items)
        return [keyStep(place, isObject(item) ? item : {}), { place: inner, value: item }]
      })
  }
}

function innerPlace(place: Place, name: string): Place {
  if (place.type === 'map') return place.inner
  if (place.type !== 'fields') return UNTYPED
  const field = place.fields.byName.get(name)
  if (field !== undefined) return placeOf(field)
  return place.fields.keepsUnknown ? UNTYPED : LEAF
}

/** The `k:` path element of a list item. An absent key takes its default. */
export function keyStep(
  { keys, items }: Extract<Place, { type: 'keyed' }>,
  item: JsonObject,
): string {
  const named = keys.toSorted().map((key): [string, JsonValue] => {
    return [key, item[key] ?? (items.byName.get(key)?.filled as JsonValue | undefined) ?? null]
  })
  return `k:${JSON.stringify(Object.fromEntries(named))}`
}

function itemsOf(value: JsonValue | undefined): readonly JsonValue[] {
  return Array.isArray(value) ? value : []
}
