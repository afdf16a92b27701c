import type { Clock, MemberDataDisk, Log, MemberNetwork, Random } from '../../base/index.ts'

/** A member's environment: Node's, or the simulator's. */
export interface MemberDeps {
  readonly clock: Clock
  /** Rooted at the member's own directory. */
  readonly disk: MemberDataDisk
  /** The log's parent directory, if it is on a separate device that can fill up independently. */
  readonly logDevice?: MemberDataDisk | undefined
  readonly network: MemberNetwork
  /** The IP addresses of a host. Without it, peer URLs are compared by their spelling alone. */
  readonly lookup?: ((host: string) => Promise<readonly string[]>) | undefined
  readonly random: Random
  readonly log: Log
  /** Called whenever the member finds damage on its disk, whether or not it can repair it. */
  readonly onDamage?: (() => void) | undefined
  /**
   * Describes the backups that a store with this cluster id has left in the member's backup place,
   * and how to restore them; undefined if there are none. A new store is not founded beside them.
   */
  readonly findOlderBackups?: ((clusterId: bigint) => Promise<string | undefined>) | undefined
  /** SHA-1, which etcd derives member and cluster ids with. */
  readonly sha1: (bytes: Uint8Array) => Uint8Array
}

/** etcd's `--auto-compaction-mode` and `--auto-compaction-retention`. */
export interface AutoCompaction {
  readonly mode: 'periodic' | 'revision'
  readonly retention: number
}

/** A quota on the keys under a prefix. An infinite quota only measures usage. */
export interface PrefixQuota {
  /** In latin1, one character per byte, like the keys of the index. */
  readonly prefix: string
  readonly bytes: number
}

/** A member's settings. Names and defaults follow etcd's flags. */
export interface MemberOptions {
  readonly name: string
  /** `name=peerURL,...` of all founding members. Ignored once the directory holds a member. */
  readonly initialCluster: string
  readonly initialClusterToken: string
  readonly initialClusterState: 'new' | 'existing'
  /**
   * How long a member on an empty disk listens for members of an older store before it founds one.
   */
  readonly foundingListenMs: number
  /**
   * Keep waiting if the other initial members belong to another cluster, as etcd does, so that a
   * cluster can be replaced member by member. If false, the start fails.
   */
  readonly waitsForOtherCluster: boolean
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
   * How a leader confirms its leadership for a linearizable read. `safe` uses a heartbeat round.
   * `lease` relies on a round within the last election timeout, which assumes bounded clock drift.
   */
  readonly readMode: 'safe' | 'lease'
  /** Advance the first election timer by all but one tick of the election timeout, as etcd does. */
  readonly initialElectionTickAdvance: boolean
  /** The peer calls that the caller will serve after the start. Peers' calls wait until then. */
  readonly laterPeerCalls?: readonly string[]
  /** Applied entries between two truncations of the log. */
  readonly snapshotCount: number
  /** Entries kept behind a truncation for followers that lag. */
  readonly snapshotCatchupEntries: number
  /** The quota on retained history; 0 means the default of 2 GiB, negative means unlimited. */
  readonly quotaBackendBytes: number
  /** A request that may exceed one of these is refused. */
  readonly prefixQuotas: readonly PrefixQuota[]
  /** Clear a NOSPACE alarm raised by the quota when space is free again. */
  readonly alarmEndsItself: boolean
  /** History is compacted when the quota is nearly reached. */
  readonly compactNearQuota: boolean
  /** Replicate the remaining TTLs of leases that are not renewed, for the next leader. */
  readonly leaseCheckpoint: boolean
  /**
   * A new leader gives each lease at least this time, or its full TTL if that is shorter. Such
   * short leases need no checkpoints. They get none in etcd either.
   */
  readonly leaseGraceSeconds: number
  /** The bound of the requests that wait for a leader, and of a leader's uncommitted entries. */
  readonly pendingBytesMax: number
  /** The bounds of the `WriteWindow`, in the unit of `FairQueue`. */
  readonly writeWindow: { readonly costMin: number; readonly costMax: number }
  /** Automatic compaction keeps `retention` milliseconds or revisions; 0 disables it. */
  readonly autoCompaction: AutoCompaction
  /** The interval between hash comparisons of the members' data; 0 disables them. */
  readonly corruptCheckMs: number
  /** The same at the compaction revision. etcd has this behind a feature gate. */
  readonly compactHashCheckMs: number
  /**
   * Repair disk damage from the remaining data or from peers. If false, damage stops the member, so
   * that repair cannot hide Keelson's own bugs from a test.
   */
  readonly mendsDisk: boolean
  /** Compare the data with the other members' before serving. */
  readonly initialCorruptCheck: boolean
  /** Defragment at startup if that frees at least this much; 0 disables it. */
  readonly defragmentAtStartBytes: number
  readonly maxRequestBytes: number
  /** An entry that takes longer to apply is counted, and the log says so. */
  readonly warningApplyMs: number
  /** A simple token expires after being unused for this long. */
  readonly authTokenTtlMs: number
  /** The API version that the cluster agrees on: `major.minor.0`. */
  readonly clusterVersion: string
}

/** Etcd's defaults where etcd has the flag. */
export const MEMBER_DEFAULTS = {
  initialClusterToken: 'etcd-cluster',
  initialClusterState: 'new',
  foundingListenMs: 500,
  waitsForOtherCluster: true,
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
  leaseGraceSeconds: 300,
  pendingBytesMax: 256 * 1024 * 1024,
  // At least about 120 small writes, or two of 256 KB.
  writeWindow: { costMin: 512 * 1024, costMax: 64 * 1024 * 1024 },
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
