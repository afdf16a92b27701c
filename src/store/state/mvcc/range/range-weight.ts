import { FEW_WRITES } from '../key-index/key-counter.ts'
import type { KeyIndexVisitor } from '../key-index/key-tree.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import type { MvccReadView } from '../view.ts'

/** The most keys to examine, deleted ones included. */
const LOOKS_MAX = 5000

/**
 * Whether a range is expensive: the current values of its first `limit` keys exceed `bytesMax`, or
 * finding those keys takes too long. A few keys usually decide it.
 */
export function weighsMore(
  view: MvccReadView,
  span: MvccKeySpan,
  revision: number,
  limit: number,
  bytesMax: number,
): boolean {
  let bytes = 0
  let left = limit
  let looks = LOOKS_MAX
  const visit: KeyIndexVisitor = ({ live, valueBytes }) => {
    bytes += valueBytes
    if (live) left -= 1
    looks -= 1
    return bytes <= bytesMax && left > 0 && looks > 0
  }
  if (isOlder(view, revision)) view.keys.visitAll(span, visit)
  else view.keys.visitLive(span, visit)
  return bytes > bytesMax || looks === 0
}

/** Whether so much was written since `revision` that counting its keys is slow. */
export function isLongAgo(view: MvccReadView, revision: number): boolean {
  return isOlder(view, revision) && view.pages.recordsAfter(revision, FEW_WRITES) > FEW_WRITES
}

function isOlder(view: MvccReadView, revision: number): boolean {
  return revision > 0 && revision < view.revision
}
