import { FEW_WRITES } from '../key-index/key-count.ts'
import type { VisitKey } from '../key-index/key-tree.ts'
import type { KeySpan } from '../key-index/key-span.ts'
import type { View } from '../view.ts'

/** Keys that are looked at for those that a range answers: others may have been deleted before. */
const LOOKS_MAX = 5000

/**
 * Whether the first `limit` keys of the span have more than `bytesMax` bytes of values by now, or
 * are hard to find as they were at an older revision. Most often it is known after a few of them,
 * or there are only a few.
 */
export function weighsMore(
  view: View,
  span: KeySpan,
  revision: number,
  limit: number,
  bytesMax: number,
): boolean {
  let bytes = 0
  let left = limit
  let looks = LOOKS_MAX
  const visit: VisitKey = ({ live, valueBytes }) => {
    bytes += valueBytes
    if (live) left -= 1
    looks -= 1
    return bytes <= bytesMax && left > 0 && looks > 0
  }
  if (isOlder(view, revision)) view.keys.visitAll(span, visit)
  else view.keys.visitLive(span, visit)
  return bytes > bytesMax || looks === 0
}

/** Whether so much was written since that it takes long to tell how many keys there were. */
export function isLongAgo(view: View, revision: number): boolean {
  return isOlder(view, revision) && view.pages.recordsAfter(revision, FEW_WRITES) > FEW_WRITES
}

function isOlder(view: View, revision: number): boolean {
  return revision > 0 && revision < view.revision
}
