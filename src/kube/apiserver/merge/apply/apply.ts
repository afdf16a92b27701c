import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { canonicalObject } from '../../../api/canonical.ts'
import type { TypeSchema } from '../../../api/schema.ts'
import { compareValues, statedFields } from './compare.ts'
import type { Conflict } from './conflicts.ts'
import { difference, intersection, isEmptyTree, NO_FIELDS, sameTree, union } from './field-tree.ts'
import { managersToJson, ownable, readManagers, statedManagers, type Manager } from './managers.ts'
import { mergeValues, removeFields } from './merge-values.ts'
import { rootPlace } from './place.ts'
import { isObject } from '../../../api/json.ts'

/** Who writes, and how. */
export interface Writer {
  readonly name: string
  readonly apiVersion: string
  readonly subresource: string
  /** RFC 3339, in seconds. */
  readonly time: string
}

export type ApplyResult =
  | { readonly type: 'applied'; readonly object: JsonObject }
  | { readonly type: 'conflicts'; readonly conflicts: readonly Conflict[] }

/** The entry of whoever wrote an object before anybody applied to it. */
const BEFORE = 'before-first-apply'

/**
 * Server-side apply: the object with the fields that a configuration states, and without those that
 * the same manager stated before and nobody else has. What others own is changed by `force` only.
 * Both objects are in canonical form, `live` that of an empty object where there is none.
 */
export function applyConfig(
  type: TypeSchema,
  live: JsonObject,
  config: JsonObject,
  writer: Writer,
  { force, isNew }: { readonly force: boolean; readonly isNew: boolean },
): ApplyResult {
  const place = rootPlace(type)
  const managers = isNew ? [] : knownManagers(type, live, writer)
  const own = managers.find((manager) => isSame(manager, writer, 'Apply'))
  const others = managers.filter((manager) => manager !== own)
  const stated = ownable(statedFields(place, withoutManagers(config)))
  const dropped = difference(own?.fields ?? NO_FIELDS, stated)
  const owned = others.reduce((all, { fields }) => union(all, fields), stated)
  const merged = mergeValues(place, withoutManagers(live), withoutManagers(config))
  const object = removeFields(place, merged, dropped, owned) as JsonObject

  const changes = compareValues(place, withoutManagers(live), object)
  const conflicts = others
    .map((manager) => ({ manager, fields: intersection(manager.fields, changes.written) }))
    .filter(({ fields }) => !isEmptyTree(fields))
    .toSorted((a, b) => (a.manager.name < b.manager.name ? -1 : 1))
  if (conflicts.length > 0 && !force) return { type: 'conflicts', conflicts }

  const left = others.map((manager) => ({
    ...manager,
    fields: difference(difference(manager.fields, changes.written), changes.removed),
  }))
  const mine = entry(writer, 'Apply', stated, own)
  return { type: 'applied', object: withManagers(object, [...left, mine]) }
}

/** The object after an update, with `managedFields` that tell who wrote what. */
export function noteUpdate(
  type: TypeSchema,
  live: JsonObject,
  object: JsonObject,
  writer: Writer,
): JsonObject {
  const changes = compareValues(rootPlace(type), withoutManagers(live), withoutManagers(object))
  const written = ownable(changes.written)
  // Who writes a part has no say in whose the rest is.
  const stated = writer.subresource === '' ? statedManagers(object) : undefined
  const managers = stated ?? readManagers(live)
  // Who says the same again, perhaps in another version, has written nothing.
  if (isEmptyTree(written) && isEmptyTree(changes.removed)) return withManagers(object, managers)
  const own = managers.find((manager) => isSame(manager, writer, 'Update'))
  const others = managers
    .filter((manager) => manager !== own)
    .map((manager) => ({
      ...manager,
      fields: difference(difference(manager.fields, written), changes.removed),
    }))
  const fields = union(difference(own?.fields ?? NO_FIELDS, changes.removed), written)
  return withManagers(object, [...others, entry(writer, 'Update', fields, own)])
}

/** The time of an entry is that of its last change. */
function entry(
  writer: Writer,
  operation: Manager['operation'],
  fields: Manager['fields'],
  before: Manager | undefined,
): Manager {
  const isUnchanged =
    before !== undefined &&
    before.apiVersion === writer.apiVersion &&
    sameTree(before.fields, fields)
  return { ...writer, operation, fields, time: isUnchanged ? before.time : writer.time }
}

function isSame(manager: Manager, writer: Writer, operation: Manager['operation']): boolean {
  const { name, subresource } = manager
  return (
    manager.operation === operation && name === writer.name && subresource === writer.subresource
  )
}

/** Of an object that names nobody, all that is there was written before the first apply. */
function knownManagers(type: TypeSchema, live: JsonObject, writer: Writer): readonly Manager[] {
  const managers = readManagers(live)
  if (managers.length > 0) return managers
  // What every object of the type has was written by nobody.
  const nothing = canonicalObject(type, {})
  const fields = ownable(compareValues(rootPlace(type), nothing, withoutManagers(live)).written)
  return [{ ...writer, name: BEFORE, subresource: '', operation: 'Update', fields }]
}

function withoutManagers(object: JsonObject): JsonObject {
  const metadata = object['metadata']
  if (!isObject(metadata) || metadata['managedFields'] === undefined) return object
  const { managedFields: _, ...rest } = metadata
  return { ...object, metadata: rest }
}

function withManagers(object: JsonObject, managers: readonly Manager[]): JsonObject {
  const entries: readonly JsonValue[] = managersToJson(managers)
  const rest = withoutManagers(object)
  if (entries.length === 0) return rest
  const metadata = isObject(rest['metadata']) ? rest['metadata'] : {}
  return { ...rest, metadata: { ...metadata, managedFields: entries } }
}

/** Whether two versions say the same, whenever and by whom they were written. */
export function saysTheSame(a: JsonObject, b: JsonObject): boolean {
  return isDeepStrictEqual(timeless(a), timeless(b))
}

function timeless(object: JsonObject): JsonObject {
  const managers = readManagers(object).map((manager) => ({ ...manager, time: '' }))
  return withManagers(object, managers)
}
