import { BTree, type KeyRun } from '../../../base/index.ts'
import type { KeyIndex } from './key-index.ts'
import type { KeySpan } from './key-span.ts'

/** The place of a key's delete in its revision; undefined for one that the index is right about. */
export type SubOf = (key: string, index: KeyIndex) => number | undefined

/**
 * Keys that one revision has deleted and of which the index has yet to hear: to tell it of a
 * hundred thousand takes so long that all others would notice. Their records are in history at
 * once, so all that is late is a part of this process's memory; who reads the index asks here, too.
 */
export class LateDeletes {
  readonly revision: number
  /** As the revision has them from its write `#sub` on. */
  readonly #keys: KeyRun
  readonly #sub: number
  /** The index has heard of those before. */
  #next = 0
  /** Behind them it has heard of these, since somebody asked for them. */
  #heard: BTree<true> | undefined

  constructor(revision: number, sub: number, keys: KeyRun) {
    this.revision = revision
    this.#sub = sub
    this.#keys = keys
  }

  get done(): boolean {
    return this.#next >= this.#keys.length
  }

  /** The next `max` keys, of which the index hears now. */
  take(max: number): readonly string[] {
    const next = this.#next
    this.#next = Math.min(next + max, this.#keys.length)
    return Array.from({ length: this.#next - next }, (_, at) => this.#keys.at(next + at))
  }

  /** The index hears of one key out of its turn; answers its sub, or undefined as {@link SubOf}. */
  hear(key: string, index: KeyIndex): number | undefined {
    const sub = this.along(key)(key, index)
    if (sub !== undefined) (this.#heard ??= new BTree(() => 1)).insert(key, true)
    return sub
  }

  /** For one who goes through keys in byte order, from `from` on. */
  along(from: string): SubOf {
    const keys = this.#keys
    let at = keys.countBelow(from)
    let next = at < keys.length ? keys.at(at) : undefined
    return (key, index) => {
      while (next !== undefined && next < key) next = ++at < keys.length ? keys.at(at) : undefined
      if (next !== key || !index.live) return undefined
      const sub = this.#sub + at
      // What was put later is there.
      const late = index.main < this.revision || (index.main === this.revision && index.sub < sub)
      return late ? sub : undefined
    }
  }

  /** How many keys of the span the index has for alive though they are not. */
  countIn({ from, to }: KeySpan): number {
    const begin = Math.max(this.#next, this.#keys.countBelow(from))
    const end = to === undefined ? this.#keys.length : this.#keys.countBelow(to)
    if (end <= begin) return 0
    return end - begin - (this.#heard?.weight(this.#keys.at(begin), to) ?? 0)
  }
}
