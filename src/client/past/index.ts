/**
 * client/past: the history of keys, their state at a time, and the rewind to that state.
 *
 * It reads with etcd's own Watch and Range and writes with Txn, so the store's permissions apply,
 * and a revision works against any etcd. Only times and authors need Keelson's service `Past`.
 * `rewind-steps.ts`, `rewind-batch.ts` and `select-range.ts` decide, and do no I/O.
 *
 * Invariants: a rewind writes a key only if it is as the plan found it, and holds a bounded number
 * of values in memory. A history names each span of revisions that it lacks. This folder knows
 * nothing of backups: the caller may supply a `KeyArchive` for what the store has compacted.
 */
export type { ApplyRewindOptions, RewindOutcome, SkippedKey } from './rewind-writer.ts'
export type { GetAtOptions, GetAtResult } from './get-at.ts'
export type { HistoryEntry, HistoryGap, HistoryOptions } from './history.ts'
export { ObjectKeyError, PastError, type PastErrorCode } from './past-error.ts'
export { pointText, type HistoryPoint, type PastTime } from './point.ts'
export {
  includesObjectKeys,
  isObjectKey,
  type RewindCounts,
  type RewindStep,
} from './rewind-steps.ts'
export type { KeyRewind, RewindOptions } from './rewind.ts'
export type { ArchivedKeys, ArchivePoint, KeyArchive } from './source.ts'
export type { KeyArchiveFinder, PastOptions, StampedRevision, StoreBackups } from './source.ts'
