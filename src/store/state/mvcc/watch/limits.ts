/** Bounds of the watch hub. Tests make them small. */
export interface WatchLimits {
  /** Revisions in one batch to a watcher that catches up (etcd: 1,000). */
  readonly batchRevisions: number
  /** A batch ends with the revision that brings its matching events to so many bytes. */
  readonly batchBytes: number
  /** A batch also ends once this many bytes were read for it, matching or not. */
  readonly readBytes: number
  /** Revisions read from history between two checks of the time slice. */
  readonly readRevisions: number
  /** Writes of one revision read between two such checks. A revision with more is "very long". */
  readonly readWrites: number
  /** The bytes of very long revisions kept for watchers that cannot receive them at once. */
  readonly sharedBytes: number
  /** Watchers that share one reading of history (etcd: 512). */
  readonly cohortWatchers: number
  /**
   * Batches handed out on the path of applying between two pumps. Beyond it watchers catch up in
   * the pump's slices, where several revisions share a batch.
   */
  readonly liveBatches: number
  /**
   * One pump hands out at most this many batches. Between two pumps, applying also hands out at
   * most this many, not counting the first of each revision. The limit is a count because each
   * batch may cost a write to a socket, which happens after the slice of time has ended.
   */
  readonly fanOutBatches: number
}

/** What a member runs with. */
export const WATCH_LIMITS: WatchLimits = {
  batchRevisions: 1000,
  batchBytes: 1024 * 1024,
  readBytes: 16 * 1024 * 1024,
  readRevisions: 64,
  readWrites: 250,
  sharedBytes: 64 * 1024 * 1024,
  cohortWatchers: 512,
  liveBatches: 1024,
  fanOutBatches: 64,
}
