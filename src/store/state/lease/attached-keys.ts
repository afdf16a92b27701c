import { BTree, KeyRun, PackedKeys } from '../../../base/index.ts'

/**
 * Up to this many keys are kept in a set and sorted on demand, which takes less memory than a tree.
 */
const FEW = 256
/** If at least this share of a tree's keys is removed at once, rebuilding the tree is faster. */
const GREAT_PART = 1 / 8

/** Keys from `from` on, up to `to` where there is one. */
export interface AttachedKeySpan {
  readonly from: string
  readonly to: string | undefined
}

/** The end of the span that has a key; undefined where none has it. */
export type SpanEndLookup = (key: string) => string | undefined

/**
 * The keys of one lease. A revoke deletes them at once and in byte order. Large sets are therefore
 * kept sorted, since sorting 100,000 keys would block the event loop.
 */
export class AttachedKeys {
  /** Empty once the tree is in use. */
  readonly #few = new Set<string>()
  #many: BTree<true> | undefined
  /**
   * Removed keys that may still be in the tree. Removing them one by one costs ten times as much.
   */
  #gone: Set<string> | undefined

  /** The number of keys; it may include some removed ones. */
  get count(): number {
    return this.#many?.weight('', undefined) ?? this.#few.size
  }

  /** Does nothing when it is there. */
  add(key: string): void {
    if (this.#many === undefined) {
      this.#few.add(key)
      if (this.#few.size > FEW) this.#grow(PackedKeys.of([...this.#few].toSorted()))
      return
    }
    this.#gone?.delete(key)
    if (this.#many.get(key) === undefined) this.#many.insert(key, true)
  }

  /** Does nothing when it is not there. */
  delete(key: string): void {
    if (this.#many === undefined) return void this.#few.delete(key)
    this.#gone ??= new Set()
    this.#gone.add(key)
    if (this.#gone.size * 2 > this.#many.weight('', undefined)) this.sorted()
  }

  deleteSpan({ from, to }: AttachedKeySpan): void {
    const many = this.#many
    if (many === undefined) {
      for (const key of this.#few) {
        if (key >= from && (to === undefined || key < to)) this.#few.delete(key)
      }
    } else if (many.weight(from, to) < many.weight('', undefined) * GREAT_PART) {
      const gone: string[] = []
      many.ascend(from, to, (_, keys, place) => gone.push(keys.at(place)) > 0)
      for (const key of gone) this.delete(key)
    } else {
      const all = this.sorted()
      const end = to === undefined ? all.length : all.countBelow(to)
      this.#grow(all.without(all.countBelow(from), end))
    }
  }

  /** Whether every key lies in some span. With a tree, `endOf` is called once per span. */
  areWithin(endOf: SpanEndLookup): boolean {
    if (this.#many === undefined) {
      for (const key of this.#few) if (endOf(key) === undefined) return false
      return true
    }
    if (areWithin(this.#many, endOf)) return true
    if (this.#gone === undefined) return false
    // The key outside the spans may be a removed one.
    this.sorted()
    return areWithin(this.#many, endOf)
  }

  /** All keys in byte order. The result is valid until the next change. */
  sorted(): KeyRun {
    if (this.#many === undefined) return KeyRun.of([...this.#few].toSorted())
    if (this.#gone !== undefined) this.#grow(this.#left(this.#many.allKeys(), this.#gone))
    return this.#many.allKeys()
  }

  #left(all: KeyRun, gone: ReadonlySet<string>): PackedKeys {
    const left = new PackedKeys()
    for (const part of all.parts) {
      let from = 0
      for (let at = 0; at < part.length; at++) {
        if (!gone.has(part.at(at))) continue
        left.append(part, from, at)
        from = at + 1
      }
      left.append(part, from)
    }
    return left
  }

  #grow(keys: PackedKeys): void {
    this.#few.clear()
    this.#gone = undefined
    this.#many = new BTree(() => 1)
    const values = Array.from({ length: keys.length }, () => true as const)
    this.#many.insertAll({ keys, values, join: () => true })
  }
}

function areWithin(keys: BTree<true>, endOf: SpanEndLookup): boolean {
  for (let from: string | undefined = ''; from !== undefined;) {
    const next: string[] = []
    keys.ascend(from, undefined, (_, found, place) => next.push(found.at(place)) < 1)
    const [key] = next
    if (key === undefined) return true
    from = endOf(key)
  }
  return false
}
