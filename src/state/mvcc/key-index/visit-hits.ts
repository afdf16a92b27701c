import { Hit } from './hit.ts'
import type { KeySpan } from './key-span.ts'
import type { PageReader } from '../history/page-reader.ts'
import type { View } from '../view.ts'
import { visitSome } from './visit-some.ts'

/** The parameters of a scan for a long range. */
export interface HitSearch {
  readonly revision: number
  /** Whether hits need their keys without a read of their records. */
  readonly named: boolean
  readonly pages: PageReader
}

/**
 * Visits the keys of a span that existed at a revision, until `take` returns false or `keysMax`
 * keys, deleted ones included, were examined. Returns the rest of the span; undefined at its end.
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
