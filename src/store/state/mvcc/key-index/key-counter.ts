import { AddedKeysCounter } from '../history/history.ts'
import type { MvccKeySpan } from './key-span.ts'
import type { MvccReadView } from '../view.ts'
import { visitSome } from './visit-some.ts'

/** Up to this many later writes are always scanned, however few keys the span has. */
export const FEW_WRITES = 2000

/**
 * Counts the keys of the span that existed at `revision`. At the newest revision this is O(log n).
 * At an older one, as in a paginated list, it scans the later writes or the span's keys, whichever
 * is cheaper.
 */
export function countKeys(view: MvccReadView, span: MvccKeySpan, revision: number): number {
  if (revision === view.revision) return view.keys.countLive(span)
  const count = new KeyCounter(view, span, revision)
  while (!count.step(Infinity));
  return count.count
}

/** {@link countKeys} in steps. The revision must be pinned. */
export class KeyCounter {
  count = 0
  readonly #view: MvccReadView
  readonly #revision: number
  #rest: MvccKeySpan
  #since: AddedKeysCounter | undefined

  constructor(view: MvccReadView, span: MvccKeySpan, revision: number) {
    this.#view = view
    this.#revision = revision
    this.#rest = span
    const now = view.keys.countLive(span)
    // A scan of the keys also visits deleted ones, however many there are.
    const writesMax = Math.max(now / 4, FEW_WRITES)
    const { pages } = view
    if (pages.empty || pages.recordsAfter(revision, writesMax) > writesMax) return
    this.count = now
    this.#since = new AddedKeysCounter(view, span, revision)
  }

  /** Visits at most `workMax` keys or writes. Returns true once `count` is final. */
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
