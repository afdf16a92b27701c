import { BTree, roomsForKeys } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textOf, valueAt } from '../../api/json.ts'
import { isSelected, type Selection } from './selection.ts'
import type { Requirement } from '../../api/selector.ts'
import type { StoredObject } from './stored-object.ts'

/** A stored object with what lists look for. */
export interface Indexed {
  readonly stored: StoredObject
  readonly labels: Readonly<Record<string, string>>
  /** What else it is found by, each with its `END`: a list would take five times the memory. */
  readonly terms: string
}

/** Ends a term: no label, name or path has it. */
const END = '\u0000'

/**
 * Fields that lists of one node's pods and of one object's events are selected by, and what their
 * terms begin with. That is short, since it is kept for each object, and no label begins so.
 */
const FIELDS = new Map([
  ['spec.nodeName', '@'],
  ['involvedObject.name', '#'],
])
const OWNER = '^'

/**
 * All objects in the order of their paths, and beside that in the order of each label and term, so
 * that a list costs what it answers and not what there is.
 */
export class ObjectIndex {
  readonly #byPath = new BTree<Indexed>(() => 1, roomsForKeys())
  readonly #byTerm = new BTree<Indexed>(() => 1, roomsForKeys())

  get(path: string): Indexed | undefined {
    return this.#byPath.get(keyOf(path))
  }

  /** Puts a version in the place of what was there, which it answers. */
  set(next: Indexed): Indexed | undefined {
    const before = this.delete(next.stored.path)
    const key = keyOf(next.stored.path)
    this.#byPath.insert(key, next)
    for (const term of termsOf(next)) this.#byTerm.insert(term + END + key, next)
    return before
  }

  delete(path: string): Indexed | undefined {
    const key = keyOf(path)
    const before = this.#byPath.delete(key)
    if (before === undefined) return undefined
    for (const term of termsOf(before)) this.#byTerm.delete(term + END + key)
    return before
  }

  /** How many objects have paths that begin with `prefix` and are not before `from`. */
  count(prefix: string, from = prefix): number {
    return this.#byPath.weight(keyOf(from), endOf(prefix))
  }

  /** Visits the objects whose paths begin with `prefix`, in order, until it answers false. */
  visit({ prefix }: { readonly prefix: string }, visit: (found: Indexed) => boolean): void {
    this.#byPath.ascend(keyOf(prefix), endOf(prefix), visit)
  }

  /**
   * Visits what is selected, in the order of paths from `from` on, until it answers false. Answers
   * how many objects it has looked at for that.
   */
  select(selection: Selection, from: string, visit: (found: Indexed) => boolean): number {
    let visited = 0
    const { tree, start } = this.#narrowest(selection)
    tree.ascend(keyOf(start + from), endOf(start + selection.prefix), (found) => {
      visited++
      return !isSelected(selection, found) || visit(found)
    })
    return visited
  }

  /** Of the orders in which all that is selected stands together, the one with fewest others. */
  #narrowest({ prefix, labels, fields }: Selection) {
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

/** What the object is found by. */
export function indexed(stored: StoredObject, object: JsonObject): Indexed {
  const metadata = partOf(object, 'metadata')
  const terms = objectsOf(metadata['ownerReferences']).map(({ uid }) => OWNER + textOf(uid))
  for (const [field, sign] of FIELDS) {
    const value = valueAt(object, field)
    if (typeof value === 'string' && value !== '') terms.push(sign + value)
  }
  const labels = partOf(metadata, 'labels') as Readonly<Record<string, string>>
  return { stored, labels, terms: [...terms, ''].join(END) }
}

function termsOf({ labels, terms }: Indexed): ReadonlySet<string> {
  const all = new Set(keyOf(terms).split(END).slice(0, -1))
  for (const [key, value] of Object.entries(labels)) all.add(keyOf(`${key}=${value}`))
  return all
}

function labelTerm({ key, operator, values }: Requirement): string | undefined {
  return operator === 'in' && values.length === 1 ? `${key}=${values[0]}` : undefined
}

function fieldTerm({ key, operator, values }: Requirement): string | undefined {
  const isOne = operator === 'in' && values.length === 1 && values[0] !== ''
  const sign = FIELDS.get(key)
  return isOne && sign !== undefined ? `${sign}${values[0]}` : undefined
}

/** A tree's keys have a character a byte, and roles may have any name: UTF-8, as in the store. */
function keyOf(text: string): string {
  return /^\p{ASCII}*$/u.test(text) ? text : Buffer.from(text).toString('latin1')
}

/** The first key behind all that begin with `prefix`. */
function endOf(prefix: string): string | undefined {
  if (prefix === '') return undefined
  const key = keyOf(prefix)
  return key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) + 1)
}
