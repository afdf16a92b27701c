import { isDeepStrictEqual } from 'node:util'
import type { Kind } from '../../api/kinds.ts'
import type { StoredObject } from '../storage/stored-object.ts'

/** Those that were found to lack none; a definition that changes makes new kinds. */
const complete = new WeakMap<Kind, WeakSet<StoredObject>>()

/** Whether its definition has a default that it is stored without. Most are read once for that. */
export function lacksDefaults(kind: Kind, stored: StoredObject): boolean {
  if (kind.filled === undefined) return false
  const known = complete.get(kind) ?? new WeakSet()
  if (known.has(stored)) return false
  const object = stored.read()
  if (!isDeepStrictEqual(kind.filled(object), object)) return true
  complete.set(kind, known.add(stored))
  return false
}
