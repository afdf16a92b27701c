import { BTree, type KeyRun } from '../../../../base/index.ts'
import type { KeyIndex } from './key-index.ts'
import type { MvccKeySpan } from './key-span.ts'

/** The sub-revision of a key's pending delete; undefined if it has none. */
export type PendingDeleteLookup = (key: string, index: KeyIndex) => number | undefined

/**
 * The deletes of one revision that are not applied to the index yet, because applying 100,000 at
 * once would block the event loop. Their records are already in history, so only memory lags. Every
 * read of the index consults them.
 */
export class LateDeletes {
  readonly revision: number
  /** The deleted keys, in the order of their writes from sub-revision `#sub`. */
  readonly #keys: KeyRun
  readonly #sub: number
  /** The keys before this index are applied. */
  #next = 0
  /** Later keys that were applied early, because they were looked up. */
  #takenEarly: BTree<true> | undefined

  constructor(revision: number, sub: number, keys: KeyRun) {
    this.revision = revision
    this.#sub = sub
    this.#keys = keys
  }

  get done(): boolean {
    return this.#next >= this.#keys.length
  }

  /** Takes the next `max` keys, for the caller to apply. */
  take(max: number): readonly string[] {
    const next = this.#next
    this.#next = Math.min(next + max, this.#keys.length)
    return Array.from({ length: this.#next - next }, (_, at) => this.#keys.at(next + at))
  }

  /** Takes one key out of order. Returns like {@link PendingDeleteLookup}. */
  takeKey(key: string, index: KeyIndex): number | undefined {
    const sub = this.along(key)(key, index)
    if (sub !== undefined) (this.#takenEarly ??= new BTree(() => 1)).insert(key, true)
    return sub
  }

  /** A lookup for a scan in byte order that starts at `from`. */
  along(from: string): PendingDeleteLookup {
    const keys = this.#keys
    let at = keys.countBelow(from)
    let next = at < keys.length ? keys.at(at) : undefined
    return (key, index) => {
      while (next !== undefined && next < key) next = ++at < keys.length ? keys.at(at) : undefined
      if (next !== key || !index.live) return undefined
      const sub = this.#sub + at
      // A put after the delete stays.
      const late = index.main < this.revision || (index.main === this.revision && index.sub < sub)
      return late ? sub : undefined
    }
  }

  /** How many keys of the span are deleted but still live in the index. */
  countIn({ from, to }: MvccKeySpan): number {
    const begin = Math.max(this.#next, this.#keys.countBelow(from))
    const end = to === undefined ? this.#keys.length : this.#keys.countBelow(to)
    if (end <= begin) return 0
    return end - begin - (this.#takenEarly?.weight(this.#keys.at(begin), to) ?? 0)
  }
}
