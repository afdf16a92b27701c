import type { ApplyReply, MoveApplier, RecordJournal } from '../state/apply/index.ts'
import type { AuthStore, RequestAuthor } from '../state/auth/index.ts'
import { KeelsonError, type DiskStoreReadView, type Later } from '../../base/index.ts'
import type { StoreIdentity, TermHistory } from '../../base/index.ts'
import type {
  Encodable,
  Init,
  InternalRaftRequest,
  LeaseTimeToLiveResponse,
  Member as MemberRecord,
  MemberListResponse,
} from '../../proto/generated/messages.ts'
import type { Lessor } from '../state/lease/index.ts'
import type { HistoryHash, MvccStore, WatchHub } from '../state/mvcc/index.ts'
import type { LoadCaller } from './load/accounts.ts'
import type { LoadLedger } from './load/load-ledger.ts'
import type { MemberLoadAnswer, MemberLoadReport } from './load/report.ts'
import type { MemberMetrics, MemberStatus } from './metrics/member-metrics.ts'

export type { ApplyReply } from '../state/apply/index.ts'
export type { OperationMetrics } from './metrics/apply-times.ts'
export type { MemberMetrics, MemberStatus } from './metrics/member-metrics.ts'
export type { PeerMetrics } from './metrics/peer-counts.ts'

/** Why a member could not serve a call. The state machine throws MvccError and LeaseError. */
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

/** A shared instance: under overload, capturing a stack trace per error would dominate the CPU. */
export const TOO_MANY_REQUESTS: MemberError = new MemberError(
  'tooManyRequests',
  'too many requests are pending on this member, or a limit refuses this one',
)

/** The ids that go into response headers, and the member's name. */
export interface MemberIdentity {
  readonly id: bigint
  readonly clusterId: bigint
  readonly name: string
}

/** The caller that waits for a reply. An AbortSignal and a gRPC call both qualify. */
export interface Caller extends LoadCaller {
  /** Whether the caller has cancelled. */
  readonly aborted: boolean
  /** The authenticated user, if known. Read only while auth is enabled. */
  readonly author?: RequestAuthor | undefined
}

/** A request to propose. The member adds the id and the header. */
export type ProposedRequest = Omit<Init<InternalRaftRequest>, 'ID' | 'header' | 'time'>

/** A requested membership change. URLs are normalised by `parsePeerUrl`, and sorted. */
export type MembershipRequest =
  | { readonly type: 'add'; readonly peerURLs: readonly string[]; readonly isLearner: boolean }
  | { readonly type: 'update'; readonly id: bigint; readonly peerURLs: readonly string[] }
  | { readonly type: 'promote' | 'remove'; readonly id: bigint }

/** The result of a membership change. */
export interface MembersChanged {
  /** The member that was changed. */
  readonly id: bigint
  /** All members after the change, sorted by id. */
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
  /**
   * Which store this is. It is undefined until the founding members have agreed on it, and in a
   * store that is not upgraded yet. Once it is set, its id never changes.
   */
  readonly storeIdentity: StoreIdentity | undefined
  /** Which leaders wrote the latest applied entries. */
  readonly termHistory: TermHistory
  /** The replicated store. It is read-only here, and consistent within one synchronous run. */
  readonly store: MvccStore
  readonly watchHub: WatchHub
  readonly lessor: Lessor
  readonly auth: AuthStore
  /** The move from another etcd with which the cluster began, if it did. */
  readonly move: Pick<MoveApplier, 'record' | 'isUnderWay'>
  /** The latest changes of leases, users and roles. */
  readonly journal: Pick<RecordJournal, 'after' | 'keep'>
  /** Counts the costs of clients and prefixes, and applies the operator's limits. */
  readonly load: LoadLedger
  /** This member's load in about the last `periodMs`. */
  ownLoad(periodMs: number): MemberLoadReport
  /** The same from every member. It needs no quorum, and never rejects for a silent member. */
  clusterLoad(periodMs: number): Promise<readonly MemberLoadAnswer[]>
  /** The time that a revision would get now, in Unix milliseconds. */
  time(): number
  /** Raft's current term. */
  term(): number
  /** The leader's id, 0n when none is known. */
  leader(): bigint
  /** Whether this member is a learner, which serves only a few calls, as in etcd. */
  learner(): boolean
  /** The cluster version, such as `3.7.0`; undefined until the cluster has decided it. */
  clusterVersion(): string | undefined
  /** Calls `listener` on each leader change, with 0n for none. Returns an unsubscribe function. */
  onLeaderChange(listener: (leader: bigint) => void): () => void
  /**
   * Proposes a request on any member, and settles once this member has applied it. The caller owns
   * the reply. Never throws: it fails with MvccError, LeaseError, AuthError or MemberError. After a
   * timeout or `leaderChanged` the request may still be applied. After `cancelled` it was never
   * proposed.
   */
  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply>
  /** Settles when everything acknowledged before the call is applied here (ReadIndex, batched). */
  linearizable(): Later<void>
  /** Resolves when the compaction at `revision` has finished on this member and is durable. */
  compacted(revision: number, signal: AbortSignal): Promise<void>
  /** Renews a lease on the leader. Returns the new TTL in seconds; throws LeaseError. */
  renewLease(id: bigint, signal: AbortSignal): Promise<number>
  /** The leader's answer, without a header. An unknown lease gives `{ ID, TTL: -1 }`. */
  leaseTimeToLive(
    id: bigint,
    keys: boolean,
    signal: AbortSignal,
  ): Promise<Encodable<LeaseTimeToLiveResponse>>
  /** All members, sorted by id. */
  members(): readonly MemberRecord[]
  /** Whether the cluster has never had another member. */
  hasAlwaysBeenAlone(): boolean
  /**
   * Changes the membership through the leader, and resolves once this member shows the change.
   * Fails with a MembershipError, or a NetworkError that carries its code.
   */
  changeMembers(request: MembershipRequest, signal: AbortSignal): Promise<MembersChanged>
  status(): MemberStatus
  /**
   * Pins a consistent view of all state records while writes continue. The caller closes it. Reads
   * fail once a snapshot replaces the state. A read that meets damage also starts the repair.
   */
  pinState(): Promise<DiskStoreReadView>
  /** All that metrics show, read at one moment. */
  figures(): MemberMetrics
  readonly upkeep: MemberMaintenance
  /** Hands leadership to `to` and resolves once it leads. */
  moveLeader(to: bigint, signal: AbortSignal): Promise<void>
  /** Transfers leadership if this member has it, stops, and closes all resources. */
  stop(): Promise<void>
}
