import { KeysGained } from '../history/history.ts'
import type { KeySpan } from './key-span.ts'
import type { View } from '../view.ts'
import { visitSome } from './visit-some.ts'

/** So many writes since are gone through whatever the span has. */
export const FEW_WRITES = 2000

/**
 * How many keys of the span existed at `revision`: O(log n) at the newest, else by what was written
 * since (a list in pages reads at the revision of its first), or by looking at every key where that
 * is less.
 */
export function countKeys(view: View, span: KeySpan, revision: number): number {
  if (revision === view.revision) return view.keys.countLive(span)
  const count = new KeyCount(view, span, revision)
  while (!count.step(Infinity));
  return count.count
}

/** The same in steps; the revision must be pinned. */
export class KeyCount {
  count = 0
  readonly #view: View
  readonly #revision: number
  #rest: KeySpan
  #since: KeysGained | undefined

  constructor(view: View, span: KeySpan, revision: number) {
    this.#view = view
    this.#revision = revision
    this.#rest = span
    const now = view.keys.countLive(span)
    // Those that were deleted are looked at, too, however many they are.
    const writesMax = Math.max(now / 4, FEW_WRITES)
    const { pages } = view
    if (pages.empty || pages.recordsAfter(revision, writesMax) > writesMax) return
    this.count = now
    this.#since = new KeysGained(view, span, revision)
  }

  /** Looks at no more than `workMax` keys, or writes; true once `count` is right. */
  step(workMax: number): boolean {
    if (this.#since === undefined) return this.#look(workMax)
    if (!this.#since.step(workMax)) return false
    this.count -= this.#since.gained
    return true
  }

  #look(keysMax: number): boolean {
    let left = keysMax
    const next = visitSome(this.#view.keys, this.#rest, (index) => {
      const place = index.find(this.#revision)
      if (place >= 0 && index.liveAt(place)) this.count += 1
      return --left > 0
    })
    if (next === undefined) return true
    this.#rest = next
    return false
  }
}
