/** The limits of one member, in bytes unless the name says otherwise. */
export const LIMITS = {
  /** Entry data in one append message (etcd: 1 MiB). */
  messageBytes: 1024 * 1024,
  inflightMessages: 512,
  /** Unacknowledged data per follower. All of it is read and encoded in one turn on reconnect. */
  inflightBytes: 4 * 1024 * 1024,
  /** Committed entries handed to the applier at once. */
  committedBytes: 16 * 1024 * 1024,
  /**
   * Above this many committed, unapplied entries, the writes of a flood are refused. etcd allows
   * 5,000, but here a single batch of a burst can commit more than that.
   */
  applyBacklogEntries: 50_000,
  /**
   * The log keeps at most `logBytes`, or `logShare` of the history size if that is more, since
   * startup reads the whole log. While a peer is down or behind, the bound is `logBytes` plus the
   * history size.
   */
  logBytes: 64 * 1024 * 1024,
  logShare: 1 / 4,
  /** Applying pauses while more state than this is unflushed. */
  unflushedStateBytes: 64 * 1024 * 1024,
  /** The longest slice of work on the event loop. */
  sliceMs: 5,
  /** The state is flushed at least this often while it changes. */
  flushMs: 100,
  /**
   * The state is synced once it has not changed for this long. The log records a commit only with
   * the next entry, so after a power cut nothing else would show that the last writes count.
   */
  quietSyncMs: 500,
  /** The request timeout is this plus two election timeouts, as in etcd. */
  requestMs: 5_000,
  /**
   * The leader scans for expired leases when the next one is due, within these bounds (etcd: every
   * 500 ms). The two counts limit the revocations in flight and per scan.
   */
  leaseScanMinMs: 5,
  leaseScanMaxMs: 250,
  leaseRevokesInFlight: 256,
  leaseRevokesAScan: 500,
  /** The number of leases that one scan considers for a checkpoint. */
  leaseCheckpointsAScan: 5_000,
  quotaDefault: 2 * 1024 * 1024 * 1024,
  /** The most that the puts of one request count against the quota beyond their own bytes. */
  quotaMarginBytes: 1024 * 1024,
  /** How often a member checks its quota, and the leader checks the cluster version. */
  upkeepMs: 500,
  /** How often the leader compares the members' running checksums. */
  compareTrailsMs: 5_000,
} as const

/** How long a request may take to find a leader, commit and be applied, as in etcd. */
export function requestTimeoutMs({ electionMs }: { readonly electionMs: number }): number {
  return LIMITS.requestMs + 2 * electionMs
}
