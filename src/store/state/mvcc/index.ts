/**
 * mvcc: the revisioned key space, with etcd's ranges, writes, transactions, compaction and watches.
 * `history/` stores the records in pages, `key-index/` maps keys to their revisions, `range/`
 * reads, `watch/` delivers events, and `stamps/` has the time and the author of each revision.
 *
 * Invariants: a write that throws has changed nothing; each revision above the compacted one has
 * all its records, with subs from 0; the index refers to exactly the records that are needed; the
 * same writes in the same order give the same results. This module never reads a clock or
 * randomness, never waits, and knows nothing of Raft, gRPC or disks.
 */
export { checkDeleteRange, checkPut, checkRange, checkTxn } from './check.ts'
export {
  MARK_PREFIX,
  type HistoryRevisionBounds,
  type RevisionPin,
} from './history/history-compactor.ts'
export { DEAD_PREFIX } from './history/dead-marks.ts'
export { MvccError, type MvccErrorCode } from './errors.ts'
export { StoredEvent } from './stored-event.ts'
export { HistoryRecordCursor, readHistory } from './history/history.ts'
export { HistoryHasher, type HistoryHash } from './history/history-hasher.ts'
export { HistoryImport } from './history/history-import.ts'
export type { StoredHistoryChecksum, HistoryChecksumMark } from './history/history-trail.ts'
export { KeySpanSet } from './key-span-set.ts'
export { ABOVE_ALL_KEYS, KEY_COST_BYTES } from './key-index/key-tree.ts'
export type { MvccKeySpan } from './key-index/key-span.ts'
export type { LeaseKeyAttacher } from './lease-view.ts'
export { countKeys } from './key-index/key-counter.ts'
export { keyPages, liveKeys } from './range/key-pages.ts'
export type { TwoPassRangeScan } from './range/measured-range.ts'
export { isLongAgo, weighsMore } from './range/range-weight.ts'
export { PlainRangeScan } from './range/plain-range-scan.ts'
export { isPlainRange, range, type RangeReplyKeyValue } from './range/range.ts'
export { PAGE_KEY_BYTES, RECORD_PREFIX } from './history/history-page.ts'
export type { PrefixUsage } from './key-index/prefix-quota-usage-tracker.ts'
export { PagedRangeReader } from './range/paged-range-reader.ts'
export { SelectedRangeScan } from './range/selected-range-scan.ts'
export { CLOCK_TOLERANCE_MS, oldestPoint, revisionAt } from './stamps/revision-at.ts'
export type { RevisionAtTime, StampedHistory } from './stamps/revision-at.ts'
export { RevisionStamps } from './stamps/revision-stamps.ts'
export { decodeStampPage, encodeStampPage, STAMP_PAGE_KEYS } from './stamps/stamp-page.ts'
export { stampPageNumber, type StampRun } from './stamps/stamp-page.ts'
export { createStore, type MvccStore, type MvccStoreOptions } from './mvcc-store.ts'
export { visitStoredPage, type StoredHistoryPage } from './history/stored-page.ts'
export { isReadOnlyTxn, isSerializableTxn, readTxn, type TxnAnswer } from './txn.ts'
export { keySpan, readKey } from './view.ts'
export { WatchHub, type WatchHubStats } from './watch/watch-hub.ts'
export { type WatchLimits } from './watch/limits.ts'
export { type Watcher, type WatchBatch, type WatchBatchSink } from './watch/watcher.ts'
