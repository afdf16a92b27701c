import type { Clock, Disk, Log, Network, Random } from '../base/index.ts'

/** The worlds a member runs on: Node's, or a simulated one. */
export interface World {
  readonly clock: Clock
  /** Rooted at the member's own directory. */
  readonly disk: Disk
  /** The folder around the log, where that is on a device of its own, which runs full by itself. */
  readonly logDevice?: Disk | undefined
  readonly network: Network
  readonly random: Random
  readonly log: Log
  /** SHA-1, which etcd derives member and cluster ids with. */
  readonly sha1: (bytes: Uint8Array) => Uint8Array
}

/** etcd's `--auto-compaction-mode` and `--auto-compaction-retention`. */
export interface AutoCompaction {
  readonly mode: 'periodic' | 'revision'
  readonly retention: number
}

/** What the keys with a prefix may cost, by the rules of the quota; infinite: only measured. */
export interface PrefixQuota {
  /** One byte a character, as the index has keys. */
  readonly prefix: string
  readonly bytes: number
}

/** What a member is told; names and defaults are etcd's flags. */
export interface MemberOptions {
  readonly name: string
  /** `name=peerURL,...` of all founding members. Ignored once the directory holds a member. */
  readonly initialCluster: string
  readonly initialClusterToken: string
  readonly initialClusterState: 'new' | 'existing'
  /** Remove all others from the cluster that the directory holds, if they are lost. */
  readonly forceNewCluster: boolean
  /** Refuse changes of the members that could cost the cluster its quorum. */
  readonly strictReconfigCheck: boolean
  readonly maxLearners: number
  /** Learners get a vote once they have caught up, without being asked to. */
  readonly autoPromoteLearners: boolean
  readonly listenPeerUrls: readonly string[]
  readonly initialAdvertisePeerUrls: readonly string[]
  readonly advertiseClientUrls: readonly string[]
  /** Milliseconds between heartbeats, which is also a tick. */
  readonly heartbeatMs: number
  readonly electionMs: number
  readonly preVote: boolean
  /**
   * How a leader knows that it leads when it is asked for a linearizable read: by a round of
   * heartbeats, or by the one that it had within an election timeout, which trusts that the clocks
   * of the members run alike.
   */
  readonly readMode: 'safe' | 'lease'
  /** Count all but a tick of the first election timeout's fixed part as passed (etcd). */
  readonly initialElectionTickAdvance: boolean
  /** Applied entries between two truncations of the log. */
  readonly snapshotCount: number
  /** Entries kept behind a truncation for followers that lag. */
  readonly snapshotCatchupEntries: number
  /** Of history that is kept; 0 is the default of 2 GiB, negative is none. */
  readonly quotaBackendBytes: number
  /** On the keys with a prefix; a request that may go beyond one is refused. */
  readonly prefixQuotas: readonly PrefixQuota[]
  /** An alarm that the quota raised ends by itself when space is back. */
  readonly alarmEndsItself: boolean
  /** History is compacted when the quota is nearly reached. */
  readonly compactNearQuota: boolean
  /** All members know the deadlines of leases that are not renewed, for the next leader. */
  readonly leaseCheckpoint: boolean
  /** History is compacted by itself: `retention` milliseconds or revisions are kept; 0 is never. */
  readonly autoCompaction: AutoCompaction
  /** Between two comparisons of the members' data; 0 is never. */
  readonly corruptCheckMs: number
  /** The same for what a compaction has left; etcd has it behind a feature gate. */
  readonly compactHashCheckMs: number
  /**
   * What the disk has lost is mended, of what is left or by the peers. Without it damage ends the
   * member: for who looks for faults of Keelson's own, which would be mended as well.
   */
  readonly mendsDisk: boolean
  /** Compare the data with the other members' before serving. */
  readonly initialCorruptCheck: boolean
  /** Free space that a start gives back to the disk; 0: it does not look. */
  readonly defragmentAtStartBytes: number
  readonly maxRequestBytes: number
  /** An entry that takes longer to apply is counted, and the log says so. */
  readonly warningApplyMs: number
  /** A simple token that nobody has used for so long is over. */
  readonly authTokenTtlMs: number
  /** The API version that the cluster agrees on: `major.minor.0`. */
  readonly clusterVersion: string
}

/** Etcd's defaults where etcd has the flag. */
export const MEMBER_DEFAULTS = {
  initialClusterToken: 'etcd-cluster',
  initialClusterState: 'new',
  forceNewCluster: false,
  strictReconfigCheck: true,
  maxLearners: 1,
  autoPromoteLearners: false,
  heartbeatMs: 100,
  electionMs: 1000,
  preVote: true,
  readMode: 'safe',
  initialElectionTickAdvance: true,
  snapshotCount: 10_000,
  snapshotCatchupEntries: 5_000,
  quotaBackendBytes: 0,
  prefixQuotas: [],
  alarmEndsItself: true,
  compactNearQuota: false,
  leaseCheckpoint: true,
  autoCompaction: { mode: 'periodic', retention: 0 },
  corruptCheckMs: 0,
  compactHashCheckMs: 0,
  initialCorruptCheck: false,
  defragmentAtStartBytes: 0,
  mendsDisk: true,
  maxRequestBytes: 1_572_864,
  warningApplyMs: 100,
  authTokenTtlMs: 300_000,
} as const satisfies Partial<MemberOptions>
