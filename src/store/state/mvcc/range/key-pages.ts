import type { MvccKeySpan } from '../key-index/key-span.ts'
import type { MvccReadView } from '../view.ts'

/** Each key may cost a read of the disk. */
const PAGE_KEYS = 250
const PAGE_BYTES = 1024 * 1024

/** Cuts the whole key space into spans, each with few keys at the moment at which it is yielded. */
export function* keyPages(store: MvccReadView): Generator<MvccKeySpan, void, void> {
  for (let from: string | undefined = '\0'; from !== undefined;) {
    const to = pageEnd(store, from)
    yield { from, to }
    from = to
  }
}

/** The keys that exist in a span now, as latin1 text. */
export function liveKeys(store: MvccReadView, span: MvccKeySpan): readonly string[] {
  const keys: string[] = []
  store.keys.visitLive(span, (_, packed, place) => {
    keys.push(packed.at(place))
    return true
  })
  return keys
}

function pageEnd(store: MvccReadView, from: string): string | undefined {
  let keys = 0
  let bytes = 0
  let end: string | undefined
  store.keys.visitLive({ from, to: undefined }, (index, packed, place) => {
    if (keys >= PAGE_KEYS || bytes >= PAGE_BYTES) end = packed.at(place)
    keys += 1
    bytes += index.valueBytes
    return end === undefined
  })
  return end
}
