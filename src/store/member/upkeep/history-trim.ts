// Which history a member drops to stay within its quota. Pure.
import { KEY_COST_BYTES, type MvccStore } from '../../state/mvcc/index.ts'

/** Trimming begins between these fractions of the quota: later, the more of it is live data. */
export const NEARLY_FULL = 0.8
const FULL = 0.95
/** History may always take this fraction of the quota. */
const LEAST_ROOM = 0.05
/** The most that a record takes beyond its key and value: revisions, version, lease and tags. */
const RECORD_OVERHEAD_BYTES = 40

export type TrimmedStore = Pick<
  MvccStore,
  'compactRevision' | 'historyBytes' | 'keyCount' | 'liveBytes' | 'pages' | 'revision'
>

/** What is left of the history after a compaction of all of it, at most. */
export function liveRecordBytes({ keyCount, liveBytes }: TrimmedStore): number {
  return liveBytes - keyCount * (KEY_COST_BYTES - RECORD_OVERHEAD_BYTES)
}

/**
 * The revision to compact at, if the history is near the quota. It is not known beforehand what a
 * compaction frees, so each drops at least the older half of what is left, until there is room.
 */
export function trimRevision(store: TrimmedStore, quota: number): number | undefined {
  const { compactRevision, historyBytes, pages, revision } = store
  const live = liveRecordBytes(store)
  const dueAt = Math.min(Math.max(quota * NEARLY_FULL, (live + quota) / 2), quota * FULL)
  if (historyBytes < dueAt || compactRevision >= revision) return undefined
  const keepableBytes = pages.bytesAfter(compactRevision)
  // Live data near the quota must not cause a compaction every few writes.
  if (keepableBytes < quota * LEAST_ROOM && historyBytes - live < 2 * quota * LEAST_ROOM) {
    return undefined
  }
  const keptBytes = Math.min(keepableBytes, Math.max(dueAt - live, quota * LEAST_ROOM)) / 2
  return Math.max(pages.oldestWithin(keptBytes) ?? revision, compactRevision + 1)
}
