import type { ApplyReply } from '../state/apply/index.ts'
import type { Auth, Author } from '../state/auth/index.ts'
import { KeelsonError, type DiskSnapshot, type Later } from '../base/index.ts'
import type {
  Encodable,
  Init,
  InternalRaftRequest,
  LeaseTimeToLiveResponse,
  Member as MemberRecord,
  MemberListResponse,
} from '../proto/generated/messages.ts'
import type { Lessor } from '../state/lease/index.ts'
import type { HistoryHash, Store, WatchHub } from '../state/mvcc/index.ts'
import type { MemberFigures, MemberStatus } from './metrics/figures.ts'

export type { ApplyReply } from '../state/apply/index.ts'
export type { OperationFigures } from './metrics/apply-times.ts'
export type { DurationFigures } from './metrics/durations.ts'
export type { MemberFigures, MemberStatus } from './metrics/figures.ts'
export type { PeerFigures } from './metrics/peer-counts.ts'

/** Why a member could not serve a call. The state's own refusals are MvccError and LeaseError. */
export type MemberErrorCode =
  | 'noLeader'
  | 'leaderChanged'
  | 'stopped'
  | 'timeout'
  | 'timeoutLeaderFailure'
  | 'timeoutConnectionLost'
  | 'tooManyRequests'
  | 'requestTooLarge'
  | 'notLeader'
  | 'badTransferee'
  | 'learner'
  | 'noSpace'
  | 'corrupt'
  | 'cancelled'

/** A call that this member could not serve. */
export class MemberError extends KeelsonError<MemberErrorCode> {}

/** Cluster, member and time of a reply; the services add the revision where etcd does. */
export interface MemberIdentity {
  readonly id: bigint
  readonly clusterId: bigint
  readonly name: string
}

/** Who waits for an answer; an AbortSignal is one, and so is a call. */
export interface Caller {
  /** Nobody does any more. */
  readonly aborted: boolean
  /** Who it is, where somebody has found out; asked while auth is enabled. */
  readonly author?: Author | undefined
}

/** What a caller asks for; its id and its header are the member's to say. */
export type ProposedRequest = Omit<Init<InternalRaftRequest>, 'ID' | 'header'>

/** What clients ask for about the members. URLs are in the form of `parsePeerUrl`, sorted. */
export type MembershipWish =
  | { readonly type: 'add'; readonly peerURLs: readonly string[]; readonly isLearner: boolean }
  | { readonly type: 'update'; readonly id: bigint; readonly peerURLs: readonly string[] }
  | { readonly type: 'promote' | 'remove'; readonly id: bigint }

/** Such a wish fulfilled. */
export interface MembersChanged {
  /** Of the member that it was about. */
  readonly id: bigint
  /** All there are after it, sorted by id, as a reply takes them. */
  readonly members: Encodable<MemberListResponse>['members']
}

/** The operations behind the Maintenance service's Defragment, HashKV and Hash. */
export interface MemberMaintenance {
  /** Returns the state store's free space to the file system. Concurrent calls share one run. */
  defragment(): Promise<void>
  /** Hashes the MVCC history up to `revision` (0 for all). The hash is equal on all members. */
  hashHistory(revision: number, caller: Caller): Promise<HistoryHash>
  /** Hashes the state as it is stored on this member's disk. */
  hashState(): Promise<number>
}

/** One running member, as the services of `server/` see it. */
export interface Member {
  readonly identity: MemberIdentity
  /** The replicated state; read it freely, in one synchronous piece, never write it. */
  readonly store: Store
  readonly watchHub: WatchHub
  readonly lessor: Lessor
  readonly auth: Auth
  /** Raft's current term. */
  term(): number
  /** The leader's id, 0n when none is known. */
  leader(): bigint
  /** Whether this member is a learner, and so may serve little (etcd). */
  learner(): boolean
  /** What all members speak, as `3.7.0`; undefined while the cluster has not decided it. */
  clusterVersion(): string | undefined
  /** Called on every change of leader, with 0n while there is none. Returns the way to stop. */
  onLeaderChange(listener: (leader: bigint) => void): () => void
  /**
   * Proposes on any member; settles as soon as this member has applied it, with a reply that is the
   * caller's own. Fails with the refusals of the state (MvccError, LeaseError, AuthError) and of
   * the member (MemberError); nothing is thrown. After a timeout or `leaderChanged` the request may
   * still be applied later. With `cancelled` it is not: its caller was gone before it could be
   * proposed.
   */
  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply>
  /** Settles when everything acknowledged before the call is applied here (ReadIndex, batched). */
  linearizable(): Later<void>
  /** Resolves when all that a compaction at `revision` removes is removed here and durable. */
  compacted(revision: number, signal: AbortSignal): Promise<void>
  /** Renews on the leader, from any member. Answers the new TTL in seconds; throws LeaseError. */
  renewLease(id: bigint, signal: AbortSignal): Promise<number>
  /** Asked of the leader; without a header. Unknown lease: `{ ID, TTL: -1 }`. */
  leaseTimeToLive(
    id: bigint,
    keys: boolean,
    signal: AbortSignal,
  ): Promise<Encodable<LeaseTimeToLiveResponse>>
  /** All members, sorted by id. */
  members(): readonly MemberRecord[]
  /**
   * Changes who is a member, through the leader; from when it resolves this member shows it. Fails
   * with a MembershipError, or a NetworkError that has its code.
   */
  changeMembers(wish: MembershipWish, signal: AbortSignal): Promise<MembersChanged>
  status(): MemberStatus
  /**
   * All records of the state at one moment, while writes go on; the caller closes it. When the
   * state is replaced by one of a peer's, reading fails.
   */
  pinState(): Promise<DiskSnapshot>
  /** All that metrics show, read at one moment. */
  figures(): MemberFigures
  /** Hashes, and the state's store put in order. */
  readonly upkeep: MemberMaintenance
  /** Hands leadership to `to` and resolves once it leads. */
  moveLeader(to: bigint, signal: AbortSignal): Promise<void>
  /** Hands leadership over where it has it, stops, and closes what it opened. */
  stop(): Promise<void>
}
