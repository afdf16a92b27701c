import { assert } from '../../../base/index.ts'
import { votersOf } from './conf-state.ts'
import { becomeLeader } from './leader.ts'
import { entriesBetween, known, lastIndex, lastTerm } from './log.ts'
import {
  becomeFollower,
  isPromotable,
  isUnsure,
  resetRole,
  setLeader,
  type RaftNode,
} from './node.ts'
import { voteResult, type VoterAnswer } from './quorum.ts'
import { NOBODY, type MemberId, type Message } from './types.ts'

/** A vote or pre-vote request. */
export type VoteRequest = Extract<Message, { type: 'vote' | 'preVote' }>

const SCAN_BYTES = 1 << 20

/** Starts an election. With `transfer` the leader requested it, so the pre-vote is skipped. */
export function campaign(node: RaftNode, transfer: boolean): void {
  if (node.role === 'leader' || !isPromotable(node) || confUnapplied(node)) return
  if (node.config.preVote && !transfer) becomePreCandidate(node)
  else becomeCandidate(node, transfer)
}

/**
 * The leader's process has probably exited. Forgets the leader, so that this member can grant
 * votes, and campaigns within a few ticks. If the leader is alive, its next heartbeat cancels that,
 * and a pre-vote does no harm. Without pre-vote, or with lease reads, it would be unsafe.
 */
export function handleGone(node: RaftNode, id: MemberId): void {
  const { heartbeatTicks, preVote, random, readMode } = node.config
  if (node.role !== 'follower' || node.leader !== id || !preVote || readMode === 'lease') return
  becomeFollower(node, node.term, NOBODY)
  node.electionTimeout = 1 + random.below(heartbeatTicks + 1)
}

/**
 * Whether a committed membership change is not applied yet. A campaign under the outdated
 * configuration could win with a majority that no longer exists.
 */
function confUnapplied(node: RaftNode): boolean {
  const { handout, log } = node
  if (handout.confs.length > 0) return true
  for (let from = handout.handed + 1; from <= log.committed;) {
    const entries = entriesBetween(log, from, log.committed + 1, SCAN_BYTES)
    assert(entries !== undefined && entries.length > 0, 'the log keeps what is not applied')
    if (entries.some((entry) => entry.type === 'conf')) return true
    from += entries.length
  }
  return false
}

/** Checks whether an election could be won, without changing any term (thesis 9.6). */
function becomePreCandidate(node: RaftNode): void {
  node.role = 'preCandidate'
  setLeader(node, NOBODY)
  node.votes.clear()
  // A silent voter may not have started yet, or may have heard the leader more recently.
  askAgainSoon(node)
  for (const to of votersOf(node.conf)) {
    if (to !== node.id) node.outbox.push(voteRequest(node, 'preVote', to, node.term + 1, false))
  }
  recordOwnVote(node)
}

/** Retries within one election timeout, sooner than usual. It starts with a harmless pre-vote. */
function askAgainSoon(node: RaftNode): void {
  const { electionTicks, random } = node.config
  node.electionElapsed = 0
  node.electionTimeout = 1 + random.below(electionTicks)
}

function becomeCandidate(node: RaftNode, transfer: boolean): void {
  resetRole(node, node.term + 1)
  node.role = 'candidate'
  node.vote = node.id
  // The requests and the own vote wait for the disk. A candidate that forgot its term could
  // campaign in it again, and win with a shorter log on late votes for the longer one.
  for (const to of votersOf(node.conf)) {
    if (to !== node.id) node.promises.push(voteRequest(node, 'vote', to, node.term, transfer))
  }
}

function voteRequest(
  node: RaftNode,
  type: 'vote' | 'preVote',
  to: MemberId,
  term: number,
  transfer: boolean,
): VoteRequest {
  const { id: from, log } = node
  const ours = { lastIndex: lastIndex(log), lastTerm: lastTerm(log), ...known(log) }
  return { type, from, to, term, ...ours, transfer }
}

/** Counts the candidate's own vote, once the write that holds it is durable. */
export function countOwnVote(node: RaftNode, term: number): void {
  if (node.role === 'candidate' && node.term === term) recordOwnVote(node)
}

function recordOwnVote(node: RaftNode): void {
  recordVote(node, node.id, isUnsure(node) ? 'unsure' : 'granted')
}

/** Records a voter's first answer, and changes role if that decides the election. */
export function recordVote(node: RaftNode, from: MemberId, ballot: VoterAnswer): void {
  if (!node.votes.has(from)) node.votes.set(from, ballot)
  const result = voteResult(node.conf, node.votes)
  const refused = ballot === 'refused' && node.role === 'candidate' && node.config.preVote
  if (result === 'lost') becomeFollower(node, node.term, NOBODY)
  else if (result === 'won') return won(node)
  // A refusal suggests a rival and a split vote. Silence does not: grants wait for slow disks.
  if (refused) askAgainSoon(node)
}

function won(node: RaftNode): void {
  if (node.role === 'preCandidate') becomeCandidate(node, false)
  else becomeLeader(node)
}
