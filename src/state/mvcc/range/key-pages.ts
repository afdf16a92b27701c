import type { View } from '../view.ts'

const PAGE_KEYS = 1000
const PAGE_BYTES = 1024 * 1024

/** The live keys of a span, as latin1 text. An undefined `to` is no end. */
export interface KeyPage {
  readonly from: string
  readonly to: string | undefined
  readonly keys: readonly string[]
}

/** Cuts the whole key space into pages. Each is as of the moment at which it is yielded. */
export function* keyPages(store: View): Generator<KeyPage, void, void> {
  for (let from: string | undefined = '\0'; from !== undefined;) {
    const page = keyPage(store, from)
    yield page
    from = page.to
  }
}

/** The page that begins at the key `from`. */
export function keyPage(store: View, from: string): KeyPage {
  const keys: string[] = []
  let bytes = 0
  let to: string | undefined
  store.keys.visitLive({ from, to: undefined }, (index, packed, place) => {
    if (keys.length >= PAGE_KEYS || bytes >= PAGE_BYTES) to = packed.at(place)
    else keys.push(packed.at(place))
    bytes += index.valueBytes
    return to === undefined
  })
  return { from, to, keys }
}
