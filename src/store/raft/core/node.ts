import { assert } from '../../../base/index.ts'
import type { LogByteBatches } from './byte-batches.ts'
import { isMember, isVoter, membersOf, sortedConf } from './conf-state.ts'
import { createHandout, type CommittedEntryTracker } from './handout.ts'
import { lastTerm, openLog, type RaftLog } from './log.ts'
import type { Progress } from './progress.ts'
import type { VoterAnswer } from './quorum.ts'
import { createReads, dropReads, type PendingReadIndexes } from './reads.ts'
import {
  NOBODY,
  type ConfState,
  type HardState,
  type RaftLogReader,
  type MemberId,
  type Message,
  type RaftConfig,
  type RaftStartState,
  type RaftRole,
} from './types.ts'
import type { InflightWrite } from './writes.ts'

/** The whole consensus state of one member. Only the functions in this folder modify it. */
export interface RaftNode {
  readonly id: MemberId
  readonly config: RaftConfig
  readonly log: RaftLog
  readonly handout: CommittedEntryTracker
  readonly writes: InflightWrite[]
  readonly reads: PendingReadIndexes
  conf: ConfState
  /** All ids in `conf`, in order. */
  members: readonly MemberId[]

  role: RaftRole
  term: number
  vote: MemberId
  leader: MemberId
  /** Term, vote and commit as last put into a Write. */
  saved: HardState
  /** Acknowledged entries of terms up to this one may be missing in the log; 0 if none are. */
  readonly cutTerm: number
  /** Ticks since the start. */
  ticks: number
  /** Elapsed ticks by the host's clock, at least `ticks`. The read lease is measured in these. */
  time: number
  /** Ticks since the leader was last heard from; on a leader, since its last quorum check. */
  electionElapsed: number
  electionTimeout: number

  /** On a candidate: the answers so far. */
  readonly votes: Map<MemberId, VoterAnswer>

  /** On a leader: the progress of every other member. */
  readonly progress: Map<MemberId, Progress>
  heartbeatElapsed: number
  transferee: MemberId
  /** On a leader: no membership change is taken before this index is applied (4.1). */
  pendingConfIndex: number
  /** A leader has committed an entry of its term, so its commit index is the cluster's (6.4). */
  termCommitted: boolean
  /** This leader's uncommitted proposals, which count against `uncommittedBytesMax`. */
  readonly uncommitted: LogByteBatches

  /** Messages for the next Ready. */
  outbox: Message[]
  /** Messages that may leave only when all that is written so far is durable. */
  promises: Message[]
}

/** Creates a follower from the state that the host found on its disk. */
export function createNode(
  config: RaftConfig,
  reader: RaftLogReader,
  start: RaftStartState,
): RaftNode {
  assert(config.id !== NOBODY, 'a member has an id')
  assert(config.heartbeatTicks > 0, 'a heartbeat takes a tick')
  assert(config.electionTicks > config.heartbeatTicks, 'elections are slower than heartbeats')
  assert(config.readMode === 'safe' || config.checkQuorum, 'lease reads need the quorum check')
  const conf = sortedConf(start.conf)
  const node: RaftNode = {
    id: config.id,
    config,
    log: openLog(reader, start),
    handout: createHandout(start.applied, config.committedBytesMax),
    writes: [],
    reads: createReads(config.random),
    conf,
    members: membersOf(conf),
    role: 'follower',
    term: start.hardState.term,
    vote: start.hardState.vote,
    leader: NOBODY,
    saved: start.hardState,
    cutTerm: start.isCut === true ? start.hardState.term : 0,
    ticks: 0,
    time: 0,
    electionElapsed: 0,
    electionTimeout: 0,
    votes: new Map(),
    progress: new Map(),
    heartbeatElapsed: 0,
    transferee: NOBODY,
    pendingConfIndex: 0,
    termCommitted: false,
    uncommitted: { batches: [], bytes: 0 },
    outbox: [],
    promises: [],
  }
  // After a cut, leave the old term: its leader would never resend the acknowledged entries.
  becomeFollower(node, node.cutTerm > 0 ? node.cutTerm + 1 : node.term, NOBODY)
  node.electionElapsed = start.electionElapsed ?? 0
  assert(node.electionElapsed < config.electionTicks, 'an election is never due at the start')
  return node
}

/** Becomes a follower of `leader`, which may be `NOBODY`, in `term`. */
export function becomeFollower(node: RaftNode, term: number, leader: MemberId): void {
  resetRole(node, term)
  node.role = 'follower'
  node.leader = leader
}

/** Clears all role-specific state. A new term also clears the vote. */
export function resetRole(node: RaftNode, term: number): void {
  assert(term >= node.term, 'the term never falls')
  if (term > node.term) {
    node.term = term
    node.vote = NOBODY
  }
  setLeader(node, NOBODY)
  restartElectionTimer(node)
  node.votes.clear()
  node.progress.clear()
  node.heartbeatElapsed = 0
  node.transferee = NOBODY
  node.termCommitted = false
  node.uncommitted.batches.length = 0
  node.uncommitted.bytes = 0
}

/** Draws the next timeout: random, so that elections seldom collide (5.2). */
function restartElectionTimer(node: RaftNode): void {
  const { electionTicks, random } = node.config
  node.electionElapsed = 0
  node.electionTimeout = electionTicks + random.below(electionTicks)
}

/** Sets the leader. A change drops the reads that wait for the old one. */
export function setLeader(node: RaftNode, leader: MemberId): void {
  if (node.leader === leader) return
  dropReads(node.reads, node.id)
  node.leader = leader
}

/** Sets the configuration and the state derived from it. */
export function setConf(node: RaftNode, conf: ConfState): void {
  node.conf = conf
  node.members = membersOf(conf)
}

/** Whether this member may campaign: it is a voter and is not waiting for a snapshot. */
export function isPromotable(node: RaftNode): boolean {
  return isVoter(node.conf, node.id) && node.log.snapshot === undefined
}

/**
 * Whether the log may lack a committed entry that this member has acknowledged. Not once it has one
 * from a later leader: that leader had all of them, and they come before its own (thesis 3.6).
 */
export function isUnsure({ cutTerm, log }: RaftNode): boolean {
  return cutTerm > 0 && lastTerm(log) <= cutTerm
}

/** Whether this member takes part in the configuration it knows. */
export function isActive(node: RaftNode): boolean {
  return isMember(node.conf, node.id)
}

/** How far `id`'s log is known to be durable and equal to the leader's; its own counts alike. */
export function matchedOf(node: RaftNode, id: MemberId): number {
  return id === node.id ? node.log.durable : (node.progress.get(id)?.matched ?? 0)
}
