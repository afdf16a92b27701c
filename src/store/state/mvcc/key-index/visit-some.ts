import type { KeyTree, KeyIndexVisitor } from './key-tree.ts'
import type { MvccKeySpan } from './key-span.ts'

/**
 * Visits the keys of a span that have a write in history, until `visit` returns false. Returns the
 * rest of the span; undefined at its end.
 */
export function visitSome(
  keys: KeyTree,
  span: MvccKeySpan,
  visit: KeyIndexVisitor,
): MvccKeySpan | undefined {
  let rest: MvccKeySpan | undefined
  keys.visitAll(span, (index, packed, place) => {
    if (visit(index, packed, place)) return true
    rest = { from: `${packed.at(place)}\0`, to: span.to }
    return false
  })
  return rest
}
