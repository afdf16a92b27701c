import { Hit } from './hit.ts'
import type { KeySpan } from './key-span.ts'
import type { PageReader } from '../history/page-reader.ts'
import type { View } from '../view.ts'
import { visitSome } from './visit-some.ts'

/** What a long range is after. */
export interface HitSearch {
  readonly revision: number
  /** Whether keys are wanted, and not all of their records. */
  readonly named: boolean
  readonly pages: PageReader
}

/**
 * Goes through the keys of a span that existed at a revision, until `take` has enough or `keysMax`
 * keys were looked at: most of them may have been deleted before. Answers what is left of the span;
 * undefined at its end.
 */
export function visitHits(
  view: View,
  span: KeySpan,
  { named, pages, revision }: HitSearch,
  keysMax: number,
  take: (hit: Hit, keyBytes: number) => boolean,
): KeySpan | undefined {
  let looked = 0
  return visitSome(view.keys, span, (index, keys, at) => {
    looked += 1
    const place = index.find(revision)
    if (place < 0 || !index.liveAt(place)) return looked < keysMax
    const hit = new Hit(pages, index, place, named ? keys.at(at) : undefined)
    return take(hit, keys.bytesAt(at)) && looked < keysMax
  })
}
