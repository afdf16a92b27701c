import type { JsonObject } from '../../../proto/index.ts'
import type { ObjectEvent } from './event-log.ts'
import type { Indexed } from './object-index.ts'
import { selects, type Requirement } from '../../api/selector.ts'
import { StoredObject } from './stored-object.ts'
import { entryOf, textOf, valueAt } from '../../api/json.ts'

/** Which objects somebody wants: those below a path that meet all conditions. */
export interface Selection {
  /** Where the only object that can be meant has a name, it ends with that. */
  readonly prefix: string
  readonly labels: readonly Requirement[]
  readonly fields: readonly Requirement[]
}

/** Whether all objects below the path are meant. */
export function isUnconditional({ labels, fields }: Selection): boolean {
  return labels.length === 0 && fields.length === 0
}

/** Whether an object below the prefix meets the conditions. */
export function isSelected({ labels, fields }: Selection, found: Indexed): boolean {
  if (!selects(labels, (key) => entryOf(found.labels, key))) return false
  return fields.length === 0 || selects(fields, (key) => fieldOf(found, key))
}

/** What a change is for somebody who sees only what is selected; undefined when it is nothing. */
export function seenChange(
  selection: Selection,
  { revision, path, now, before }: ObjectEvent,
): { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly stored: StoredObject } | undefined {
  const isIn = now !== undefined && isSelected(selection, now)
  const wasIn = before !== undefined && isSelected(selection, before)
  if (isIn) return { type: wasIn ? 'MODIFIED' : 'ADDED', stored: now.stored }
  if (!wasIn) return undefined
  // It is shown as it was when it was last seen, at the revision at which it left.
  return { type: 'DELETED', stored: new StoredObject(path, revision, before.stored.text) }
}

interface Read {
  readonly found: Indexed
  readonly object: JsonObject
}

/**
 * The two objects that were read last: the watchers of a change ask, one after another, for what is
 * there now and what was before.
 */
let lately: readonly Read[] = []

function readOnce(found: Indexed): JsonObject {
  const known = lately.find((one) => one.found === found)
  if (known !== undefined) return known.object
  const object = JSON.parse(found.stored.text.toString()) as JsonObject
  lately = [{ found, object }, ...lately.slice(0, 1)]
  return object
}

/** What fields that are no text are where they are left out. */
const EMPTY: Readonly<Record<string, string>> = {
  'spec.hostNetwork': 'false',
  'spec.unschedulable': 'false',
  'status.succeeded': '0',
}

function fieldOf(found: Indexed, field: string): string {
  const { path } = found.stored
  // Who waits for one object by its name should not read all others for it.
  if (field === 'metadata.name') return path.slice(path.lastIndexOf('/') + 1)
  const value = valueAt(readOnce(found), field)
  // An empty field and none are the same to a selector.
  return value === null || value === undefined ? (EMPTY[field] ?? '') : textOf(value)
}
