/** Bounds of one member. Bytes unless the name says otherwise. */
export const LIMITS = {
  /** Of entries in one append message (etcd: 1 MiB). */
  messageBytes: 1024 * 1024,
  inflightMessages: 512,
  /** Read and encoded in one turn when a follower comes back. */
  inflightBytes: 4 * 1024 * 1024,
  /** Of the leader's uncommitted tail. */
  uncommittedBytes: 256 * 1024 * 1024,
  /** Of entries handed out for applying at once. */
  committedBytes: 16 * 1024 * 1024,
  /** Of requests that wait here for a leader. */
  proposalQueueBytes: 256 * 1024 * 1024,
  /** Requests shall not wait much longer than this behind others; more are refused. */
  proposalWaitMs: 1000,
  /** Committed and not yet applied entries at which new requests are refused (etcd: 5,000). */
  applyBacklogEntries: 5_000,
  /**
   * The log may keep so many bytes for followers that lag, and more beside a larger state: a share
   * of what it takes to send them that instead. What it keeps, a start reads.
   */
  logBytes: 64 * 1024 * 1024,
  logShare: 1 / 4,
  /** Unwritten state at which applying waits for the disk. */
  unflushedStateBytes: 64 * 1024 * 1024,
  /** One piece of work on the event loop. */
  sliceMs: 5,
  /** State goes to its store at least this often while it changes. */
  flushMs: 100,
  /** A request's time beside two election timeouts (etcd). */
  requestMs: 5_000,
  /**
   * The leader looks for expired leases when the next one is due, but not more often than the first
   * nor more seldom than the second (etcd: every 500 ms); and how many it takes at once.
   */
  leaseScanMinMs: 5,
  leaseScanMaxMs: 250,
  leaseRevokesInFlight: 256,
  leaseRevokesAScan: 500,
  /** Leases looked at in one scan for deadlines that the other members should know. */
  leaseCheckpointsAScan: 5_000,
  quotaDefault: 2 * 1024 * 1024 * 1024,
  /** What the puts of one request may cost by the rules of the quota, beside their own bytes. */
  quotaMarginBytes: 1024 * 1024,
  /** How often a member looks after its quota, and the leader after the cluster's version. */
  upkeepMs: 500,
  /** How often the leader compares the sums that the members keep of their state. */
  compareTrailsMs: 5_000,
} as const

/** How long a request may wait for a leader, for a majority, and to be applied (etcd). */
export function requestTimeoutMs({ electionMs }: { readonly electionMs: number }): number {
  return LIMITS.requestMs + 2 * electionMs
}
