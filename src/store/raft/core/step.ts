import { never } from '../../../base/index.ts'
import { campaign } from './campaign.ts'
import { stepCandidate } from './candidate.ts'
import { isMember } from './conf-state.ts'
import { stepFollower } from './follower.ts'
import { stepLeader, tickLeader } from './leader.ts'
import { known, learnCommitted } from './log.ts'
import { becomeFollower, isActive, isPromotable, type RaftNode } from './node.ts'
import { expireForwarded } from './reads.ts'
import { NOBODY, type MemberId, type Message } from './types.ts'
import { handleVoteRequest } from './vote.ts'

/** Handles one message in any role. */
export function step(node: RaftNode, message: Message): void {
  if (message.to !== node.id || message.from === node.id) return
  learn(node, message)
  if (!settleTerm(node, message)) return
  if (message.type === 'vote' || message.type === 'preVote') return handleVoteRequest(node, message)
  switch (node.role) {
    case 'leader':
      return stepLeader(node, message)
    case 'follower':
      return stepFollower(node, message)
    case 'candidate':
    case 'preCandidate':
      return stepCandidate(node, message)
    default:
      return never(node.role)
  }
}

/** Learns a commit index before terms are compared: a commit holds whatever the sender's term. */
function learn({ log }: RaftNode, message: Message): void {
  if ('commitTerm' in message) learnCommitted(log, message.commit, message.commitTerm)
}

/** Advances logical time by one tick. */
export function tick(node: RaftNode): void {
  node.ticks++
  node.time = Math.max(node.time, node.ticks)
  expireForwarded(node.reads, node.ticks, node.config.electionTicks)
  if (node.role === 'leader') return tickLeader(node)
  node.electionElapsed++
  if (node.electionElapsed < node.electionTimeout || !isPromotable(node)) return
  node.electionElapsed = 0
  campaign(node, false)
}

/** Reconciles the message's term with this member's. Returns false if it needs no more handling. */
function settleTerm(node: RaftNode, message: Message): boolean {
  // Forwarded requests are valid in any term.
  if (message.type === 'propose' || message.type === 'readIndex') return true
  if (message.term < node.term) return answerStale(node, message)
  if (message.term > node.term) return joinTerm(node, message)
  return true
}

function joinTerm(node: RaftNode, message: Message): boolean {
  const { type, term, from } = message
  // In a reply's later term this member would know no leader, and so be free to vote.
  const isReply = type.endsWith('Reply')
  if (isReply && keepsLease(node)) return false
  switch (type) {
    case 'preVote':
      return message.transfer || !leaseGuards(node)
    case 'preVoteReply':
      // A grant refers to a term that may never start; a refusal reports an existing one.
      if (message.reject) becomeFollower(node, term, NOBODY)
      return true
    case 'vote':
      if (!message.transfer && leaseGuards(node)) return false
      becomeFollower(node, term, NOBODY)
      return true
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      becomeFollower(node, term, from)
      return true
    default:
      becomeFollower(node, term, NOBODY)
      return true
  }
}

/** A member that hears from a leader ignores candidates, which would depose it (thesis 4.2.3). */
function leaseGuards(node: RaftNode): boolean {
  const { checkQuorum, electionTicks, readMode } = node.config
  // A leader may count on a lease that we confirmed just before we restarted.
  const confirmed = readMode === 'lease' && node.ticks < electionTicks
  return checkQuorum && (confirmed || hasLeader(node))
}

/** Whether the leader may be answering reads on the strength of this follower's confirmation. */
function keepsLease(node: RaftNode): boolean {
  return node.config.readMode === 'lease' && node.role === 'follower' && leaseGuards(node)
}

function hasLeader({ config, electionElapsed, leader }: RaftNode): boolean {
  return leader !== NOBODY && electionElapsed < config.electionTicks
}

/**
 * See `Raft.hears`. Every sender is heard without the quorum check, since a leader replaced by an
 * unknown member would stay forever, and by a member outside its own configuration, which cannot
 * know the others.
 */
export function hears(node: RaftNode, id: MemberId): boolean {
  const knows = node.config.checkQuorum && isActive(node) && hasLeader(node)
  return !knows || id === node.leader || isMember(node.conf, id)
}

/**
 * Ignores a message from an older term, but tells the term to a leader and to whoever opens an
 * election. They may have no other way to learn it: pre-vote and the leader lease keep this member
 * silent, and under an outdated configuration it does not send to them.
 */
function answerStale(node: RaftNode, message: Message): false {
  const { id: from, term } = node
  const { from: to, type } = message
  if (type === 'append' || type === 'heartbeat') {
    const nothing = { index: 0, reject: false, hintIndex: 0, hintTerm: 0 }
    node.outbox.push({ type: 'appendReply', from, to, term, ...nothing })
  } else if (type === 'preVote') {
    node.outbox.push({ type: 'preVoteReply', from, to, term, reject: true, ...known(node.log) })
  } else if (type === 'vote' && !node.config.preVote) {
    node.outbox.push({ type: 'voteReply', from, to, term, reject: true, ...known(node.log) })
  }
  return false
}
