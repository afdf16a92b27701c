import { PackedKeys } from './packed-keys.ts'

/**
 * A sorted sequence of keys in consecutive parts. It can wrap a tree's leaves without copying them.
 */
export class KeyRun implements Iterable<string> {
  readonly parts: readonly PackedKeys[]
  readonly length: number
  /** The number of keys before each part. */
  readonly #before: readonly number[]

  constructor(parts: readonly PackedKeys[]) {
    this.parts = parts.filter((part) => part.length > 0)
    let length = 0
    this.#before = this.parts.map((part) => (length += part.length) - part.length)
    this.length = length
  }

  /** Packs keys that are already sorted. */
  static of(keys: readonly string[]): KeyRun {
    return new KeyRun([PackedKeys.of(keys)])
  }

  *[Symbol.iterator](): Generator<string, void> {
    for (const part of this.parts) yield* part
  }

  /** A copy that stays valid while the tree changes. */
  copy(): KeyRun {
    return new KeyRun(this.parts.map((part) => part.slice(0)))
  }

  /** The key at `place`, which must exist. */
  at(place: number): string {
    let low = 0
    let high = this.parts.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if ((this.#before[middle] as number) <= place) low = middle
      else high = middle - 1
    }
    return this.#partAt(low).at(place - (this.#before[low] as number))
  }

  /** How many of them are below `key`. */
  countBelow(key: string): number {
    let low = 0
    let high = this.parts.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#partAt(middle).at(0) < key) low = middle + 1
      else high = middle
    }
    if (low === 0) return 0
    return (this.#before[low - 1] as number) + this.#partAt(low - 1).countBelow(key)
  }

  /** A copy without the keys in `[from, to)`. */
  without(from: number, to: number): PackedKeys {
    const left = new PackedKeys()
    for (const [at, part] of this.parts.entries()) {
      const before = this.#before[at] as number
      if (before < from) left.append(part, 0, Math.min(from - before, part.length))
      if (before + part.length > to) left.append(part, Math.max(to - before, 0))
    }
    return left
  }

  #partAt(at: number): PackedKeys {
    return this.parts[at] as PackedKeys
  }
}
