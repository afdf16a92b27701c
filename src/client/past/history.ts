import type { RetryingCaller } from '../calls/retrying-caller.ts'
import { toSpan, type Keys } from '../keys.ts'
import { archiveOf, beyondArchive, pointOf, undatedArchive } from './locate.ts'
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

/** How far an archive was listed. */
interface ArchiveListing {
  readonly reached: number | undefined
  /** Whether that was the history of another store, which this store's changes do not continue. */
  readonly isForeign: boolean
}

/**
 * Yields the changes up to the revision that the store has at the start, the oldest first. From a
 * named archive of another store, it yields only that store's changes.
 */
export async function* callHistory(
  caller: RetryingCaller,
  keys: Keys,
  options: HistoryOptions,
): AsyncGenerator<HistoryEntry, void, void> {
  const since = options.since === undefined ? undefined : selectorOf(options.since)
  const store = await StoreHistory.open(new StoreReader(caller, toSpan(keys), options), since)
  const position = await store.position()
  const isNamed = options.isArchiveNamed === true
  const needsArchive = isNamed || (position.type === 'earlier' && store.first > 1)
  const archive = needsArchive ? await archiveOf(store, options) : undefined
  const listing = archive && (yield* archivedChanges(store, archive, isNamed))
  if (listing?.isForeign === true) return
  const after = listing?.reached
  if (position.type === 'kept') {
    return yield* store.changes(Math.max(position.revision, after ?? 0), store.last)
  }
  const { type, next } = position
  if (next === undefined) throw store.refusal(position)
  // Revision 1 is the empty store.
  if (next.revision > (after ?? 1)) {
    yield { type: 'gap', reason: type === 'earlier' ? 'notKept' : 'noTimes', after, until: next }
  }
  yield* store.changes(Math.max(next.revision, after ?? 0), store.last)
}

/** Yields what an archive has before the store's history, and from a named one all that it has. */
async function* archivedChanges(
  store: StoreHistory,
  archive: KeyArchive,
  isNamed: boolean,
): AsyncGenerator<HistoryEntry, ArchiveListing, void> {
  const to = { revision: isNamed ? Number.MAX_SAFE_INTEGER : store.first }
  let reached: number | undefined
  /** The `sharedUntil` of the first part, if the point lies beyond that. */
  let foreign: number | undefined
  do {
    const from: ArchivePoint = reached === undefined ? store.wanted : { revision: reached }
    const part = await archive.open(store.reader.span, from, to)
    try {
      const { sharedUntil = Infinity } = part
      const found = 'time' in from ? part.revisionAt(from.time) : from.revision
      if (found === undefined && sharedUntil === 0) throw undatedArchive(part)
      if (found === undefined) break
      const isKept = typeof found === 'number' && found >= part.first
      const start = isKept ? found : typeof found === 'number' ? part.first : found.revision
      if (isNamed && reached === undefined && start > sharedUntil) {
        if (start > part.last) throw await beyondArchive(part)
        foreign = sharedUntil
      }
      if (foreign !== undefined && sharedUntil !== foreign) break
      const limit =
        foreign === undefined ? Math.min(to.revision, store.last, sharedUntil) : Infinity
      const end = Math.min(part.last, limit)
      if (foreign === undefined && start >= store.first && !isKept) break
      if (end <= (reached ?? 0)) break
      if (!isKept && start > 1) {
        const reason = start > part.first ? 'noTimes' : 'notKept'
        const until = typeof found === 'number' ? await pointOf(part, start) : found
        yield { type: 'gap', reason, after: reached, until }
      }
      yield* part.changes(start, end)
      reached = Math.max(Math.min(start, limit), end)
    } finally {
      await part.close()
    }
  } while (foreign !== undefined || reached < store.first)
  return { reached, isForeign: foreign !== undefined }
}
