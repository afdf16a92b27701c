import type { JsonObject } from '../../../proto/index.ts'
import type { ObjectChangeEvent } from './watch-event-log.ts'
import type { IndexedCacheObject } from './indexed.ts'
import { selects, type SelectorRequirement } from '../../api/selector.ts'
import { StoredObject } from './stored-object.ts'
import { indexedField } from './terms.ts'
import { entryOf, textOf, valueAt } from '../../api/json.ts'
import { parseExact } from '../../api/numbers/exact-json.ts'

/** The objects that a list or watch selects: those below a path that match both selectors. */
export interface ObjectSelection {
  /** Ends with the object's name if only one object can match. */
  readonly prefix: string
  readonly labels: readonly SelectorRequirement[]
  readonly fields: readonly SelectorRequirement[]
  /** Applies a CRD's current schema, so that `fields` select by what the client is shown. */
  readonly filled?: ((stored: JsonObject) => JsonObject) | undefined
}

/** Whether both selectors are empty. */
export function isUnconditional({ labels, fields }: ObjectSelection): boolean {
  return labels.length === 0 && fields.length === 0
}

/** Whether an object below the prefix matches the selectors. */
export function isSelected(
  { labels, fields, filled }: ObjectSelection,
  found: IndexedCacheObject,
): boolean {
  if (!selects(labels, (key) => entryOf(found.labels, key))) return false
  return fields.length === 0 || selects(fields, (key) => fieldOf(found, key, filled))
}

/** The watch event that a change produces for a selection; undefined if it produces none. */
export function seenChange(
  selection: ObjectSelection,
  { revision, path, now, before }: ObjectChangeEvent,
): { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly stored: StoredObject } | undefined {
  const isIn = now !== undefined && isSelected(selection, now)
  const wasIn = before !== undefined && isSelected(selection, before)
  if (isIn) return { type: wasIn ? 'MODIFIED' : 'ADDED', stored: now.stored }
  if (!wasIn) return undefined
  // The event carries the last matching state, at the revision at which it stopped matching.
  return { type: 'DELETED', stored: new StoredObject(path, revision, before.stored.text) }
}

interface RecentlyParsedObject {
  readonly found: IndexedCacheObject
  readonly object: JsonObject
}

/** The last two objects parsed. Each watcher of a change evaluates the same new and old object. */
let lately: readonly RecentlyParsedObject[] = []

function readOnce(found: IndexedCacheObject): JsonObject {
  const known = lately.find((one) => one.found === found)
  if (known !== undefined) return known.object
  const object = parseExact(found.stored.text.toString()) as JsonObject
  lately = [{ found, object }, ...lately.slice(0, 1)]
  return object
}

/** The zero values of omitted non-string fields. */
const EMPTY: Readonly<Record<string, string>> = {
  'spec.hostNetwork': 'false',
  'spec.unschedulable': 'false',
  'status.succeeded': '0',
}

function fieldOf(
  found: IndexedCacheObject,
  field: string,
  filled: ObjectSelection['filled'],
): string {
  const { path } = found.stored
  // Taken from the path, so that a watch by name parses no objects.
  if (field === 'metadata.name') return path.slice(path.lastIndexOf('/') + 1)
  const value =
    indexedField(found, field) ?? valueAt(filled?.(readOnce(found)) ?? readOnce(found), field)
  // A selector treats an absent field as empty.
  return value === null || value === undefined ? (EMPTY[field] ?? '') : textOf(value)
}
