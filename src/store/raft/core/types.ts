import type { Random } from '../../../base/index.ts'

/** A member's random 64-bit id; 0 means none. */
export type MemberId = bigint

/** No member. */
export const NOBODY: MemberId = 0n

/**
 * One record of the replicated log. `data` of a `conf` entry is the host's context for the change.
 */
export type Entry =
  | {
      readonly type: 'normal'
      readonly index: number
      readonly term: number
      readonly data: Uint8Array
    }
  | {
      readonly type: 'conf'
      readonly index: number
      readonly term: number
      readonly change: ConfChange
      readonly data: Uint8Array
    }

/** One step of a membership change. `update` changes nothing for Raft: it carries host context. */
export interface ConfChangeStep {
  readonly type: 'addVoter' | 'addLearner' | 'remove' | 'update'
  readonly id: MemberId
}

/**
 * A membership change. `auto`: a single step takes effect at once, more go through a joint
 * configuration that the leader leaves by itself. `joint`: joint, left by itself. `explicit`:
 * joint until a change without steps leaves it. (Thesis 4.1, 4.3; etcd's ConfChangeV2.)
 */
export interface ConfChange {
  readonly transition: 'auto' | 'joint' | 'explicit'
  readonly steps: readonly ConfChangeStep[]
}

/** The voters and learners. `votersOutgoing` is empty unless the configuration is joint. */
export interface ConfState {
  readonly voters: readonly MemberId[]
  readonly learners: readonly MemberId[]
  readonly votersOutgoing: readonly MemberId[]
  /** Voters of the outgoing half that become learners when the joint configuration is left. */
  readonly learnersNext: readonly MemberId[]
  readonly autoLeave: boolean
}

/** What must survive a crash beside the log. */
export interface HardState {
  readonly term: number
  readonly vote: MemberId
  readonly commit: number
}

/** Names a state of the state machine: all entries up to `index` are in it. */
export interface SnapshotMeta {
  readonly index: number
  readonly term: number
  readonly conf: ConfState
}

interface RaftMessageEnvelope {
  readonly from: MemberId
  readonly to: MemberId
  /** The sender's term; 0 on `propose`, and on a `readIndex` that a third member passes on. */
  readonly term: number
}

/**
 * The last entry that the sender knows to be committed. It is sent in elections, because without a
 * leader a candidate cannot otherwise learn that a membership change is committed.
 */
interface KnownCommitPosition {
  readonly commit: number
  readonly commitTerm: number
}

/** A message between members. */
export type Message = RaftMessageEnvelope &
  (
    | ({
        /** `transfer`: the leader asked for this election, so leases do not hold it up. */
        readonly type: 'preVote' | 'vote'
        readonly lastIndex: number
        readonly lastTerm: number
        readonly transfer: boolean
      } & KnownCommitPosition)
    | ({
        readonly type: 'preVoteReply' | 'voteReply'
        readonly reject: boolean
        /** Granted by a log that may lack what it once held: see `RaftStartState.isCut`. */
        readonly unsure?: true
      } & KnownCommitPosition)
    | {
        readonly type: 'append'
        readonly prevIndex: number
        readonly prevTerm: number
        readonly entries: readonly Entry[]
        readonly commit: number
        /** The message only advances the commit index, so the follower does not acknowledge it. */
        readonly quiet: boolean
      }
    | {
        /**
         * Accepted: `index` is the last index now matched. Rejected: it is the refused prevIndex.
         */
        readonly type: 'appendReply'
        readonly index: number
        readonly reject: boolean
        /** On a rejection: where the logs may still agree (index + term of the follower there). */
        readonly hintIndex: number
        readonly hintTerm: number
      }
    | { readonly type: 'heartbeat'; readonly commit: number; readonly round: number }
    | { readonly type: 'heartbeatReply'; readonly round: number }
    | { readonly type: 'snapshot'; readonly snapshot: SnapshotMeta }
    | { readonly type: 'timeoutNow' }
    | { readonly type: 'transferLeader'; readonly transferee: MemberId }
    | { readonly type: 'propose'; readonly entries: readonly RaftProposal[] }
    | { readonly type: 'readIndex'; readonly readId: number }
    | { readonly type: 'readIndexReply'; readonly readId: number; readonly index: number }
  )

/** An entry that has no index or term yet. */
export type RaftProposal =
  | { readonly type: 'normal'; readonly data: Uint8Array }
  | { readonly type: 'conf'; readonly change: ConfChange; readonly data: Uint8Array }

/**
 * The durable log as the core reads it, synchronously. Term of the index below the first is known.
 */
export interface RaftLogReader {
  firstIndex(): number
  lastIndex(): number
  /** Undefined when the index is truncated away or beyond the end. */
  term(index: number): number | undefined
  /** Entries of `[from, to)`, at least one, cut so that their data stays within `bytesMax`. */
  entries(from: number, to: number, bytesMax: number): readonly Entry[]
  /** The newest snapshot that the host could send to a member that needs truncated entries. */
  snapshot(): SnapshotMeta | undefined
}

/**
 * What must become durable, in the order given, before its `replies` may be sent. A host may merge
 * several waiting writes into one batch. Entries replace all that the log holds from their first
 * index on. With `snapshot` the host swaps in that state and forgets its log up to it; entries up
 * to it that were handed out before are then no longer applied. A write may hold nothing but
 * replies: they wait for the writes before it. A commit index alone never asks for a write.
 */
export interface RaftStorageWrite {
  readonly entries: readonly Entry[]
  readonly hardState: HardState | undefined
  readonly snapshot: SnapshotMeta | undefined
  /** Messages that acknowledge this write, and may be sent only once it is durable. */
  readonly replies: readonly Message[]
}

/** Answers one `readIndex`: once `index` is applied, a read is linearizable. */
export interface ReadState {
  readonly readId: number
  readonly index: number
}

/** The effects that the host performs; the core has already moved on. */
export interface Ready {
  /** Sent at once, even before `write` is durable. */
  readonly messages: readonly Message[]
  /** Undefined when nothing needs the disk. Reported back by `persisted`, in order. */
  readonly write: RaftStorageWrite | undefined
  /** Committed and durable here: applied in order, reported by `applied`. */
  readonly committed: readonly Entry[]
  readonly reads: readonly ReadState[]
  /**
   * Reads that can no longer be answered: the leader is lost, or was silent for an election
   * timeout. The host asks again or fails them.
   */
  readonly readsDropped: readonly number[]
}

export type RaftRole = 'follower' | 'preCandidate' | 'candidate' | 'leader'

/** How the leader sees one member. */
export interface ProgressStatus {
  readonly id: MemberId
  readonly state: 'probe' | 'replicate' | 'snapshot'
  readonly matched: number
  readonly next: number
  readonly inflight: number
  readonly learner: boolean
  readonly recentActive: boolean
}

export interface RaftStatus {
  readonly id: MemberId
  readonly role: RaftRole
  readonly leader: MemberId
  /** A member that cannot campaign goes on naming a leader that it has not heard for long. */
  readonly isLeaderSilent: boolean
  readonly term: number
  readonly vote: MemberId
  readonly commit: number
  readonly applied: number
  readonly lastIndex: number
  /** The term at startup if the log was cut (`RaftStartState.isCut`); otherwise 0. */
  readonly cutTerm: number
  readonly transferee: MemberId
  readonly conf: ConfState
  /** On a leader only. */
  readonly progress: readonly ProgressStatus[]
}

/**
 * Why a proposal was not taken. `noLeader`: none is known, or leadership is being handed over.
 * `tooMuch`: the uncommitted tail is at its limit. `confPending`: a membership change is not
 * applied yet, or this one does not fit the configuration. `notMember`: this member is not in it.
 */
export type ProposalRefusal = 'noLeader' | 'tooMuch' | 'confPending' | 'notMember'

export interface RaftConfig {
  readonly id: MemberId
  /**
   * The election timeout is drawn from [electionTicks, 2 * electionTicks) ticks. A campaign that
   * met silence or a refusal may be retried sooner.
   */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  readonly preVote: boolean
  readonly checkQuorum: boolean
  /**
   * `lease` answers reads from the check-quorum lease, without a round: needs bounded clock drift.
   */
  readonly readMode: 'safe' | 'lease'
  readonly messageBytesMax: number
  readonly inflightMessagesMax: number
  readonly inflightBytesMax: number
  readonly uncommittedBytesMax: number
  /** The limit on entries that are handed out and not yet applied. */
  readonly committedBytesMax: number
  readonly random: Random
}

/** What the host found on its disk. */
export interface RaftStartState {
  readonly hardState: HardState
  readonly conf: ConfState
  /** Everything up to here is in the state machine. */
  readonly applied: number
  /**
   * Ticks of the first election timeout that count as elapsed, below `electionTicks`; 0 by default.
   * This shortens a cluster's first election. It needs pre-vote, or a restarted member's higher
   * term would depose a running leader.
   */
  readonly electionElapsed?: number
  /**
   * The log may have lost acknowledged entries at its end; term and vote are intact. Until this
   * member has an entry of a later term, its votes count only in a unanimous election. The host
   * must set this on every start until such an entry is durable.
   */
  readonly isCut?: boolean
}

/**
 * One member's consensus, pure: events go in by these calls, effects come out of `ready()`.
 * Nothing here waits, reads a clock or does I/O. Broken invariants throw `InvariantError`.
 */
export interface Raft {
  tick(): void
  /**
   * Reports the real time since the start, in ticks: a delayed host calls `tick` less often. With
   * lease reads it must be called before each Ready.
   */
  passed(ticks: number): void
  step(message: Message): void
  /**
   * Appends here or forwards to the leader. On a follower an accepted proposal may still be lost.
   */
  propose(proposals: readonly RaftProposal[]): ProposalRefusal | undefined
  /** Requests a read index. `readId` must be unique since this member started. */
  readIndex(readId: number): ProposalRefusal | undefined
  /** Campaigns at once (after a pre-vote, if that is enabled). */
  campaign(): void
  /** Transfers leadership. Ignored on followers and for learners; aborted after `electionTicks`. */
  transferLeader(to: MemberId): void
  hasReady(): boolean
  ready(): Ready
  /** The oldest write not yet reported is durable. */
  persisted(write: RaftStorageWrite): void
  /** All entries up to `index` are applied. */
  applied(index: number): void
  /** Called while applying a `conf` entry, in its place. `undefined`: the host vetoed it. */
  applyConf(change: ConfChange | undefined): ConfState
  reportUnreachable(id: MemberId): void
  /**
   * Reports that a peer's process has probably exited. If it was the leader, the election starts
   * without the usual timeout. A false report is harmless.
   */
  reportGone(id: MemberId): void
  reportSnapshot(id: MemberId, ok: boolean): void
  /**
   * Whether to accept messages from `id`. A sender outside the configuration is either not a member
   * or was added while this one was away, and can wait until the known leader falls silent.
   */
  hears(id: MemberId): boolean
  /** The term while this member leads. It is cheaper than `status`. */
  leaderTerm(): number | undefined
  status(): RaftStatus
}
