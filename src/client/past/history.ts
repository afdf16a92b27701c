import type { RetryingCaller } from '../calls/caller.ts'
import { toSpan, type Keys } from '../keys.ts'
import { archiveOf, pointOf } from './locate.ts'
import { selectorOf, type HistoryPoint, type PastTime } from './point.ts'
import type { ArchivePoint, KeyArchive, PastOptions, StampedRevision } from './source.ts'
import { StoreHistory } from './store-history.ts'
import { StoreReader } from './store-reader.ts'

/** Options of `history`. */
export interface HistoryOptions extends PastOptions {
  /** List the changes after this point. Default: all that the store has. */
  readonly since?: PastTime | undefined
}

/** Revisions that may have changed the keys since the point, but are not listed. */
export interface HistoryGap {
  readonly type: 'gap'
  /** `notKept`: they are compacted. `noTimes`: they can be listed only by revision. */
  readonly reason: 'notKept' | 'noTimes'
  /** The revision before the gap. Undefined for a gap at the start. */
  readonly after: number | undefined
  /** The last revision of the gap. The list goes on after it. */
  readonly until: HistoryPoint
}

/** One entry of a history. */
export type HistoryEntry = StampedRevision | HistoryGap

/** Yields the changes up to the revision that the store has at the start, the oldest first. */
export async function* callHistory(
  caller: RetryingCaller,
  keys: Keys,
  options: HistoryOptions,
): AsyncGenerator<HistoryEntry, void, void> {
  const since = options.since === undefined ? undefined : selectorOf(options.since)
  const store = await StoreHistory.open(new StoreReader(caller, toSpan(keys), options), since)
  const position = await store.position()
  if (position.type === 'kept') return yield* store.changes(position.revision, store.last)
  const { type, next } = position
  if (next === undefined) throw store.refusal(position)
  const archive =
    type === 'earlier' && store.first > 1 ? await archiveOf(store, options) : undefined
  const after = archive && (yield* archivedChanges(store, archive))
  // Revision 1 is the empty store.
  if (next.revision > (after ?? 1)) {
    yield { type: 'gap', reason: type === 'earlier' ? 'notKept' : 'noTimes', after, until: next }
  }
  yield* store.changes(next.revision, store.last)
}

/** Yields what an archive has before the store's history. Returns the revision that it reached. */
async function* archivedChanges(
  store: StoreHistory,
  archive: KeyArchive,
): AsyncGenerator<HistoryEntry, number | undefined, void> {
  let reached: number | undefined
  while ((reached ?? 1) < store.first) {
    const from: ArchivePoint = reached === undefined ? store.wanted : { revision: reached }
    const part = await archive.open(store.reader.span, from, { revision: store.first })
    try {
      const found = 'time' in from ? part.revisionAt(from.time) : from.revision
      if (found === undefined) return reached
      const isKept = typeof found === 'number' && found >= part.first
      const start = isKept ? found : typeof found === 'number' ? part.first : found.revision
      const end = Math.min(part.last, store.first)
      if (start >= store.first && !isKept) return reached
      if (end <= (reached ?? 0)) return reached
      if (!isKept && start > 1) {
        const reason = start > part.first ? 'noTimes' : 'notKept'
        const until = typeof found === 'number' ? await pointOf(part, start) : found
        yield { type: 'gap', reason, after: reached, until }
      }
      yield* part.changes(start, end)
      reached = Math.max(start, end)
    } finally {
      await part.close()
    }
  }
  return reached
}
