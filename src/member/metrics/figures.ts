import type { PrefixUsage, Store, WatchHubStats } from '../../state/mvcc/index.ts'
import type { RefusedCounts } from '../../raft/transport/index.ts'
import type { AlarmMember } from '../../proto/index.ts'
import type { RaftStatus } from '../../raft/core/index.ts'
import type { OperationFigures } from './apply-times.ts'
import type { CompactionFigures } from './compaction-times.ts'
import type { DurationFigures } from './durations.ts'
import type { PeerFigures } from './peer-counts.ts'

/**
 * All that can be measured of a member, as plain data read at one moment. What counts events has
 * done so since this process started.
 */
export interface MemberFigures {
  readonly status: MemberStatus
  readonly store: StoreFigures
  readonly watch: WatchHubStats
  readonly leases: LeaseFigures
  /** Bytes of entries that were written to the log. */
  readonly logBytes: number
  /** Synced batches of the log. */
  readonly logSyncs: DurationFigures
  /** Batches of state to its store; most are not synced, since the log has it all. */
  readonly stateCommits: DurationFigures
  /** Those that made the state durable as a whole, so that the log could be cut behind it. */
  readonly snapshots: DurationFigures
  /** The taking of states from peers, whoever they were. */
  readonly receivedStates: DurationFigures
  readonly compactions: CompactionFigures
  /** What was applied, by kind. */
  readonly operations: readonly OperationFigures[]
  /** TTLs that leases were granted. */
  readonly leaseTtls: DurationFigures
  /** Entries that took longer than etcd's 100 ms to apply. */
  readonly slowApplies: number
  /** A write to the log that the disk has not answered yet. */
  readonly logWrite: Promise<void> | undefined
  readonly reads: ReadFigures
  /** Times that the leader's heartbeat came later than one interval after it was due. */
  readonly lateHeartbeats: number
  /** Whether a received state is being swapped in. */
  readonly snapshotApplying: boolean
  readonly peers: readonly PeerFigures[]
  /** What was not taken from peers. */
  readonly refused: RefusedCounts
  /** What keys cost, by the prefixes that are measured. */
  readonly prefixes: readonly PrefixUsage[]
}

/** The key space, and the operations it served (`OperationCounts` of mvcc). */
export interface StoreFigures {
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
  /** Long reads under way, which keep what they need from being compacted. */
  readonly pins: number
}

/** The key space now, and what it was asked for so far. */
export function storeFigures(store: Store): StoreFigures {
  const { compactRevision, keyCount: keys, pins, revision } = store
  const { compacted, deletes, putBytes, puts, ranges, txns } = store.counts
  const counts = { compacted, deletes, putBytes, puts, ranges, txns }
  return { compactRevision, keys, pins, revision, ...counts }
}

/** Leases: how many there are, and what became of them as far as this member took part. */
export interface LeaseFigures {
  readonly count: number
  readonly granted: number
  readonly revoked: number
  /** By this member as the leader, as are those below. */
  readonly renewed: number
  /** Revoked since their time was over. */
  readonly expired: number
}

/** Linearizable reads. */
export interface ReadFigures {
  /** Those that got no read point in time. */
  readonly failed: number
  /** Rounds of ReadIndex that were not answered in time and asked again. */
  readonly slow: number
}

/** Sizes and positions for Maintenance.Status and metrics. */
export interface MemberStatus {
  readonly raft: RaftStatus
  /** Bytes on disk of the state, and those of the history in it. */
  readonly dbSize: number
  readonly dbSizeInUse: number
  /** On history; negative is none. */
  readonly quotaBytes: number
  readonly learner: boolean
  readonly alarms: readonly AlarmMember[]
  /** Members that differed from the majority, and rebuild themselves. */
  readonly aside: readonly bigint[]
  /** The version that the cluster is being downgraded to. */
  readonly downgrade: string | undefined
  /**
   * This member's callers whose requests are not applied yet; and those that failed since start.
   */
  readonly proposalsPending: number
  readonly proposalsFailed: number
}
