import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { canonicalObject } from '../../../api/canonical.ts'
import { metadataOf, uidOf, withMetadata } from '../../../api/metadata.ts'
import type { ApiTypeSchema } from '../../../api/schema.ts'
import { compareValues, statedFields } from './compare.ts'
import type { ApplyConflict } from './conflicts.ts'
import {
  difference,
  intersection,
  isEmptyTree,
  NO_FIELDS,
  union,
  type ManagedFieldSet,
} from './field-tree.ts'
import { fieldsLastApplied } from './last-applied.ts'
import {
  managersToJson,
  ownable,
  readManagers,
  statedManagers,
  type ParsedManagedFields,
} from './managers.ts'
import { mergeValues, removeFields, withStatedNulls } from './merge-values.ts'
import { rootTopology } from './topology.ts'
import { entryOf, isObject, isSameJson, partOf, withFields } from '../../../api/json.ts'

/** The field manager of a write. */
export interface FieldManager {
  readonly name: string
  readonly apiVersion: string
  readonly subresource: string
  /** RFC 3339, in seconds. */
  readonly time: string
}

export type ServerSideApplyResult =
  | { readonly type: 'applied'; readonly object: JsonObject }
  | { readonly type: 'conflicts'; readonly conflicts: readonly ApplyConflict[] }

/** The manager of the fields that existed before an object's first apply. */
const BEFORE = 'before-first-apply'

/**
 * Server-side apply: merges a configuration into `live`, and removes fields that only this manager
 * owned and no longer specifies. Changing another manager's field requires `force`. Both objects
 * must be canonical; for a create, `live` is the canonical empty object.
 */
export function applyConfig(
  type: ApiTypeSchema,
  live: JsonObject,
  config: JsonObject,
  writer: FieldManager,
  { force, isNew }: { readonly force: boolean; readonly isNew: boolean },
): ServerSideApplyResult {
  const topology = rootTopology(type)
  const managers = isNew ? [] : knownManagers(type, live, writer)
  const own = managers.find((manager) => isSame(manager, writer, 'Apply'))
  const others = managers.filter((manager) => manager !== own)
  const stated = ownable(statedFields(topology, withoutManagers(config)))
  const dropped = difference(own?.fields ?? NO_FIELDS, stated)
  const bare = withoutManagers(live)
  const merged = mergeValues(topology, bare, withoutManagers(config))
  const owned = (): ManagedFieldSet =>
    others.reduce((all, { fields }) => union(all, fields), stated)
  const object = isEmptyTree(dropped)
    ? (merged as JsonObject)
    : withStatedNulls(removeFields(topology, merged, dropped, owned()) as JsonObject, config)

  const changes = compareValues(topology, bare, object)
  const taken = difference(changes.written, fieldsLastApplied(type, live, writer.name))
  const conflicts = others
    .map((manager) => ({ manager, fields: intersection(manager.fields, taken) }))
    .filter(({ fields }) => !isEmptyTree(fields))
    .toSorted((a, b) => (a.manager.name < b.manager.name ? -1 : 1))
  if (conflicts.length > 0 && !force) return { type: 'conflicts', conflicts }

  const left = others.map((manager) => ({
    ...manager,
    fields: difference(difference(manager.fields, changes.written), changes.removed),
  }))
  // An entry's time is that of its manager's last change.
  const isChanged = !isEmptyTree(changes.written) || !isEmptyTree(changes.removed)
  const time = isChanged ? writer.time : (own?.time ?? '')
  const mine = entryFor(writer, 'Apply', stated, time)
  return { type: 'applied', object: withManagers(object, [...left, mine]) }
}

/** Updates `managedFields` for a write other than an apply. */
export function recordUpdate(
  type: ApiTypeSchema,
  live: JsonObject,
  object: JsonObject,
  writer: FieldManager,
): JsonObject {
  const topology = rootTopology(type)
  const areEntriesKept = isSameJson(entriesOf(object), entriesOf(live))
  const changes = areEntriesKept
    ? compareValues(topology, live, object)
    : compareValues(topology, withoutManagers(live), withoutManagers(object))
  const written = ownable(changes.written)
  // A subresource write cannot set `managedFields`.
  const isStated = writer.subresource === '' && !areEntriesKept
  const stated = isStated ? statedManagers(object) : undefined
  const managers = stated ?? readManagers(live)
  // An object whose managers were reset is not tracked until it is applied.
  if (managers.length === 0 && uidOf(live) !== '') return withManagers(object, managers)
  // A write that changes no field, even in another API version, takes no ownership.
  if (isEmptyTree(written) && isEmptyTree(changes.removed)) return withManagers(object, managers)
  const own = managers.find((manager) => isSame(manager, writer, 'Update'))
  const others = managers
    .filter((manager) => manager !== own)
    .map((manager) => ({
      ...manager,
      fields: difference(difference(manager.fields, written), changes.removed),
    }))
  const kept = difference(own?.fields ?? NO_FIELDS, changes.removed)
  // A Scale omits a count of zero, so its writer does not come to own the field.
  const isScale = writer.subresource === 'scale'
  const isOmitted = isScale && partOf(object, 'spec')['replicas'] === 0
  const fields = isOmitted ? difference(kept, written) : union(kept, written)
  // Kubernetes records no time for a write to `scale`.
  const time = isScale ? '' : writer.time
  return withManagers(object, [...others, entryFor(writer, 'Update', fields, time)])
}

function entryFor(
  { name, apiVersion, subresource }: FieldManager,
  operation: ParsedManagedFields['operation'],
  fields: ManagedFieldSet,
  time: string,
): ParsedManagedFields {
  return { name, operation, apiVersion, subresource, time, fields }
}

function isSame(
  manager: ParsedManagedFields,
  writer: FieldManager,
  operation: ParsedManagedFields['operation'],
): boolean {
  const { name, subresource } = manager
  return (
    manager.operation === operation && name === writer.name && subresource === writer.subresource
  )
}

/** If an object has no managers, `before-first-apply` owns all its fields. */
function knownManagers(
  type: ApiTypeSchema,
  live: JsonObject,
  writer: FieldManager,
): readonly ParsedManagedFields[] {
  const managers = readManagers(live)
  if (managers.length > 0) return managers
  // Fields that even an empty object has get no owner, nor does the status.
  const nothing = withFields(canonicalObject(type, {}), { status: live['status'] })
  const fields = ownable(compareValues(rootTopology(type), nothing, withoutManagers(live)).written)
  return [{ ...writer, name: BEFORE, subresource: '', operation: 'Update', fields }]
}

function entriesOf(object: JsonObject): JsonValue | undefined {
  return partOf(object, 'metadata')['managedFields']
}

function withoutManagers(object: JsonObject): JsonObject {
  const metadata = object['metadata']
  if (!isObject(metadata) || metadata['managedFields'] === undefined) return object
  return withMetadata(object, { managedFields: undefined })
}

function withManagers(object: JsonObject, managers: readonly ParsedManagedFields[]): JsonObject {
  const entries: readonly JsonValue[] = managersToJson(managers)
  if (entries.length === 0) return withoutManagers(object)
  return withMetadata(object, { managedFields: entries })
}

/** Whether two objects are equal, ignoring the timestamps in `managedFields`. */
export function equalIgnoringTimestamps(a: JsonObject, b: JsonObject): boolean {
  if (!isSameBut('metadata', a, b)) return false
  if (!isSameBut('managedFields', metadataOf(a), metadataOf(b))) return false
  return isSameJson(a, b) || isSameJson(timeless(a), timeless(b))
}

function isSameBut(ignored: string, a: JsonObject, b: JsonObject): boolean {
  for (const name in a) if (name !== ignored && !isSameJson(a[name], entryOf(b, name))) return false
  for (const name in b) if (name !== ignored && !Object.hasOwn(a, name)) return false
  return true
}

function timeless(object: JsonObject): JsonObject {
  const managers = readManagers(object).map((manager) => ({ ...manager, time: '' }))
  return withManagers(object, managers)
}
