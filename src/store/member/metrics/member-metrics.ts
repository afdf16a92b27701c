import type { DurationHistogramData } from '../../../base/index.ts'
import type { PrefixUsage, MvccStore, WatchHubStats } from '../../state/mvcc/index.ts'
import type { ForeignMember, PeerRefusalCounts } from '../../raft/transport/index.ts'
import type { AlarmMember } from '../../../proto/index.ts'
import type { RaftStatus } from '../../raft/core/index.ts'
import type { OperationMetrics } from './apply-times.ts'
import type { CompactionMetrics } from './compaction-times.ts'
import type { PeerMetrics } from './peer-counts.ts'

/** All metrics of a member, as plain data read at one moment. Counters start with the process. */
export interface MemberMetrics {
  readonly status: MemberStatus
  readonly store: MvccStoreMetrics
  readonly watch: WatchHubStats
  readonly leases: LeaseMetrics
  /** Bytes of entries that were written to the log. */
  readonly logBytes: number
  /** Synced batches of the log. */
  readonly logSyncs: DurationHistogramData
  /** Flushes of the state. Most are not synced, because the log holds the same data. */
  readonly stateCommits: DurationHistogramData
  /** The synced flushes that precede a log truncation. */
  readonly snapshots: DurationHistogramData
  /** Snapshots received from any peer. */
  readonly receivedStates: DurationHistogramData
  readonly compactions: CompactionMetrics
  /** Applied requests, by kind. */
  readonly operations: readonly OperationMetrics[]
  /** The TTLs of granted leases. */
  readonly leaseTtls: DurationHistogramData
  /** Entries that took longer than `warningApplyMs` to apply. */
  readonly slowApplies: number
  /** The log write in flight, if any. */
  readonly logWrite: Promise<void> | undefined
  readonly reads: ReadMetrics
  /** Times that the leader's heartbeat came later than one interval after it was due. */
  readonly lateHeartbeats: number
  /** Whether a received snapshot is being installed. */
  readonly snapshotApplying: boolean
  readonly peers: readonly PeerMetrics[]
  /** Peer traffic that the transport refused. */
  readonly refused: PeerRefusalCounts
  /** Quota usage of each measured key prefix. */
  readonly prefixes: readonly PrefixUsage[]
}

/** The key space, and the operations it served (`OperationCounts` of mvcc). */
export interface MvccStoreMetrics {
  readonly keys: number
  readonly revision: number
  /** -1 before the first compaction. */
  readonly compactRevision: number
  readonly ranges: number
  readonly puts: number
  readonly deletes: number
  readonly txns: number
  readonly putBytes: number
  /** Writes that compactions have removed. */
  readonly compacted: number
  /** Long reads in progress, which hold back the compaction of their revisions. */
  readonly pins: number
}

/** Reads the store's current size and operation counters. */
export function storeMetrics(store: MvccStore): MvccStoreMetrics {
  const { compactRevision, keyCount: keys, pins, revision } = store
  const { compacted, deletes, putBytes, puts, ranges, txns } = store.counts
  const counts = { compacted, deletes, putBytes, puts, ranges, txns }
  return { compactRevision, keys, pins, revision, ...counts }
}

/** The number of leases, and the lease operations that this member has seen. */
export interface LeaseMetrics {
  readonly count: number
  readonly granted: number
  readonly revoked: number
  /** Counted only while this member leads, as is `expired`. */
  readonly renewed: number
  /** Revoked because their TTL ran out. */
  readonly expired: number
}

/** Linearizable reads. */
export interface ReadMetrics {
  /** Reads that timed out. */
  readonly failed: number
  /** ReadIndex rounds that were retried because no reply came in time. */
  readonly slow: number
}

/** Sizes and positions for Maintenance.Status and metrics. */
export interface MemberStatus {
  readonly raft: RaftStatus
  /** The size of the state store on disk, and of the history in it. */
  readonly dbSize: number
  readonly dbSizeInUse: number
  /** The quota on history; negative means unlimited. */
  readonly quotaBytes: number
  readonly learner: boolean
  readonly alarms: readonly AlarmMember[]
  /** Members that differed from the majority, and are rebuilding. */
  readonly aside: readonly bigint[]
  /** The members of another store with this cluster id that this member has met lately. */
  readonly foreign: readonly ForeignMember[]
  /** Damage on the disk that the member runs on with. */
  readonly damage: string | undefined
  /** The version that the cluster is being downgraded to. */
  readonly downgrade: string | undefined
  /**
   * This member's requests that are not applied yet, and those that have failed.
   */
  readonly proposalsPending: number
  readonly proposalsFailed: number
}
