import { BTree, createKeyArena } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textOf, valueAt } from '../../api/json.ts'
import { isSameLabels } from '../../api/objects/selectors.ts'
import type { IndexedCacheObject } from './indexed.ts'
import { isSelected, type ObjectSelection } from './selection.ts'
import type { SelectorRequirement } from '../../api/selector.ts'
import type { StoredObject } from './stored-object.ts'
import { END, FIELDS, fieldTerm, fieldTermsOf } from './terms.ts'

const OWNER = '^'

/** Holds the current version, so that an update that keeps the terms changes no tree. */
interface WatchCacheIndexSlot {
  current: IndexedCacheObject
}

/**
 * All objects ordered by path, with a secondary index on labels and terms. The cost of an indexed
 * list depends on its result, not on the total number of objects.
 */
export class WatchCacheIndex {
  readonly #byPath = new BTree<WatchCacheIndexSlot>(() => 1, createKeyArena())
  readonly #byTerm = new BTree<WatchCacheIndexSlot>(() => 1, createKeyArena())

  get(path: string): IndexedCacheObject | undefined {
    return this.#byPath.get(keyOf(path))?.current
  }

  /** Inserts or replaces an object, and returns the previous version. */
  set(next: IndexedCacheObject): IndexedCacheObject | undefined {
    const key = keyOf(next.stored.path)
    const known = this.#byPath.get(key)
    const before = known?.current
    const slot = known ?? { current: next }
    if (known === undefined) this.#byPath.insert(key, slot)
    slot.current = next
    if (before?.terms === next.terms && isSameLabels(before.labels, next.labels)) return before
    const stale = new Set(before && termsOf(before))
    for (const term of termsOf(next)) {
      if (!stale.delete(term)) this.#byTerm.insert(term + END + key, slot)
    }
    for (const term of stale) this.#byTerm.delete(term + END + key)
    return before
  }

  delete(path: string): IndexedCacheObject | undefined {
    const key = keyOf(path)
    const before = this.#byPath.delete(key)?.current
    if (before === undefined) return undefined
    for (const term of termsOf(before)) this.#byTerm.delete(term + END + key)
    return before
  }

  /** How many objects have paths that begin with `prefix` and are not before `from`. */
  count(prefix: string, from = prefix): number {
    return this.#byPath.weight(keyOf(from), endOf(prefix))
  }

  /** Visits the objects below `prefix` in path order, until `visit` returns false. */
  visit(
    { prefix }: { readonly prefix: string },
    visit: (found: IndexedCacheObject) => boolean,
  ): void {
    this.#byPath.ascend(keyOf(prefix), endOf(prefix), ({ current }) => visit(current))
  }

  /**
   * Visits the selected objects in path order, starting at `from`, until `visit` returns false.
   * Returns the number of objects scanned.
   */
  select(
    selection: ObjectSelection,
    from: string,
    visit: (found: IndexedCacheObject) => boolean,
  ): number {
    let visited = 0
    const { tree, start } = this.#narrowest(selection)
    tree.ascend(keyOf(start + from), endOf(start + selection.prefix), ({ current }) => {
      visited++
      return !isSelected(selection, current) || visit(current)
    })
    return visited
  }

  /** Picks the index range that covers the selection with the fewest entries. */
  #narrowest({ prefix, labels, fields }: ObjectSelection) {
    let best = { tree: this.#byPath, start: '', count: this.count(prefix) }
    for (const term of [...labels.map(labelTerm), ...fields.map(fieldTerm)]) {
      if (term === undefined) continue
      const start = term + END
      const count = this.#byTerm.weight(keyOf(start + prefix), endOf(start + prefix))
      if (count < best.count) best = { tree: this.#byTerm, start, count }
    }
    return best
  }
}

/** Extracts an object's index keys. */
export function indexed(stored: StoredObject, object: JsonObject): IndexedCacheObject {
  const metadata = partOf(object, 'metadata')
  const terms = objectsOf(metadata['ownerReferences']).map(({ uid }) => OWNER + textOf(uid))
  for (const [field, sign] of FIELDS) {
    const value = valueAt(object, field)
    if (typeof value === 'string' && value !== '') terms.push(sign + value)
  }
  const labels = partOf(metadata, 'labels') as Readonly<Record<string, string>>
  return { stored, labels, terms: [...terms, ''].join(END) }
}

function termsOf(found: IndexedCacheObject): ReadonlySet<string> {
  const all = new Set(fieldTermsOf(found).map(keyOf))
  for (const [key, value] of Object.entries(found.labels)) all.add(keyOf(`${key}=${value}`))
  return all
}

function labelTerm({ key, operator, values }: SelectorRequirement): string | undefined {
  return operator === 'in' && values.length === 1 ? `${key}=${values[0]}` : undefined
}

/**
 * Encodes text as UTF-8, one character per byte, as the B-tree requires. Role names may be
 * non-ASCII.
 */
function keyOf(text: string): string {
  return /^\p{ASCII}*$/u.test(text) ? text : Buffer.from(text).toString('latin1')
}

/** The first key after all keys that begin with `prefix`. */
function endOf(prefix: string): string | undefined {
  if (prefix === '') return undefined
  const key = keyOf(prefix)
  return key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) + 1)
}
