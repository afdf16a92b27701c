import { KeyIndexHit } from './key-index-hit.ts'
import type { MvccKeySpan } from './key-span.ts'
import type { HistoryPutReader } from '../history/put-reader.ts'
import type { MvccReadView } from '../view.ts'
import { visitSome } from './visit-some.ts'

/** The parameters of a scan for a long range. */
export interface KeyScanOptions {
  readonly revision: number
  /** Whether hits need their keys without a read of their records. */
  readonly named: boolean
  readonly pages: HistoryPutReader
}

/**
 * Visits the keys of a span that existed at a revision, until `take` returns false or `keysMax`
 * keys, deleted ones included, were examined. Returns the rest of the span; undefined at its end.
 */
export function visitHits(
  view: MvccReadView,
  span: MvccKeySpan,
  { named, pages, revision }: KeyScanOptions,
  keysMax: number,
  take: (hit: KeyIndexHit, keyBytes: number) => boolean,
): MvccKeySpan | undefined {
  let looked = 0
  return visitSome(view.keys, span, (index, keys, at) => {
    looked += 1
    const place = index.find(revision)
    if (place < 0 || !index.liveAt(place)) return looked < keysMax
    const hit = new KeyIndexHit(pages, index, place, named ? keys.at(at) : undefined)
    return take(hit, keys.bytesAt(at)) && looked < keysMax
  })
}
