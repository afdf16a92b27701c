import { isVoter, votersOf } from './conf-state.ts'
import { isActive, type RaftNode } from './node.ts'
import { quorumValue } from './quorum.ts'
import { sendHeartbeats } from './heartbeat.ts'
import { takeAnswer, type ReadIndexRequest } from './reads.ts'
import { NOBODY, type MemberId, type Message, type ProposalRefusal } from './types.ts'

/** Requests a read index, locally on a leader and else from the leader. */
export function requestRead(node: RaftNode, readId: number): ProposalRefusal | undefined {
  if (node.role === 'leader') {
    node.reads.waiting.push({ from: node.id, readId })
    return undefined
  }
  if (node.leader === NOBODY) return 'noLeader'
  if (!isActive(node)) return 'notMember'
  const wireId = node.reads.nextWireId++
  node.reads.forwarded.push({ readId, wireId, tick: node.ticks })
  sendRequest(node, { from: node.id, readId: wireId }, node.term)
  return undefined
}

/** A peer's read request: the leader answers or queues it, and a follower forwards it. */
export function handleReadRequest(
  node: RaftNode,
  { from, readId, term }: Extract<Message, { type: 'readIndex' }>,
): void {
  const request = { from, readId }
  if (node.role !== 'leader') {
    if (node.leader !== NOBODY) sendRequest(node, request, 0)
  } else if (confirmsLeader(node, from, term)) answer(node, [request], node.log.committed)
  else node.reads.waiting.push(request)
}

/**
 * A request shows that its sender was in `term` after the read began, as a heartbeat reply would.
 * If it and the leader are a majority, no later leader can have committed anything before that.
 */
function confirmsLeader(node: RaftNode, from: MemberId, term: number): boolean {
  return term === node.term && isMajority(node, [from]) && node.termCommitted
}

/** Whether this member and `peers` are a majority. */
function isMajority({ conf, id: self }: RaftNode, peers: readonly MemberId[]): boolean {
  return quorumValue(conf, (id) => (id === self || peers.includes(id) ? 1 : 0)) > 0
}

/** `term` is that of the member with the read, or 0 if this one only passes the request on. */
function sendRequest(node: RaftNode, { from, readId }: ReadIndexRequest, term: number): void {
  node.outbox.push({ type: 'readIndex', from, to: node.leader, term, readId })
}

/**
 * Whether {@link startReads} has something to do. One round at a time: what comes meanwhile shares
 * the next, so a busy leader sends fewer heartbeats and fuller replies.
 */
export function readsDue(node: RaftNode): boolean {
  const { asked, waiting } = node.reads
  return node.role === 'leader' && node.termCommitted && waiting.length > 0 && asked === undefined
}

/**
 * Gives all waiting reads their read point: at once under a lease, else in one heartbeat round.
 * Before the first commit of its term a leader does not know what was committed: they wait (6.4).
 */
export function startReads(node: RaftNode): void {
  if (!readsDue(node)) return
  const requests = node.reads.waiting
  node.reads.waiting = []
  if (leaseHolds(node)) return answer(node, requests, node.log.committed)
  const round = node.reads.round + 1
  node.reads.asked = { round, index: node.log.committed, requests }
  const asked = quickQuorum(node)
  if (asked.length === 0) node.reads.round = round
  else sendHeartbeats(node, asked)
  finishRounds(node)
}

/**
 * The peers to ask: the fastest responders to the last heartbeat that form a majority with this
 * member, or else all voters. If one is lost, the next heartbeat goes to all and confirms the
 * round.
 */
function quickQuorum(node: RaftNode): readonly MemberId[] {
  const { conf, reads } = node
  const heard = reads.heard.filter((id) => isVoter(conf, id))
  for (let count = 0; count <= heard.length; count++) {
    const asked = heard.slice(0, count)
    if (isMajority(node, asked)) return asked
  }
  return votersOf(conf)
}

/**
 * Whether no other leader can exist yet: a majority heard from us less than an election timeout
 * ago, and ignores other candidates that long. The lease is one tick shorter because ticks are not
 * aligned between members, and one more for clock drift.
 */
function leaseHolds(node: RaftNode): boolean {
  const { readMode, electionTicks } = node.config
  if (readMode !== 'lease' || node.reads.leaseBroken) return false
  return node.time - node.reads.confirmedTick < electionTicks - 2
}

/** Answers the reads of the round under way, once a majority has confirmed it. */
export function finishRounds(node: RaftNode): void {
  const reads = node.reads
  const confirmed = quorumValue(node.conf, (id) =>
    id === node.id ? reads.round : (node.progress.get(id)?.ackedRound ?? 0),
  )
  for (let first = reads.roundTicks[0]; first !== undefined && first.round <= confirmed;) {
    reads.confirmedTick = first.tick
    reads.roundTicks.shift()
    first = reads.roundTicks[0]
  }
  const { asked } = reads
  if (asked === undefined || asked.round > confirmed) return
  reads.asked = undefined
  answer(node, asked.requests, asked.index)
}

function answer(node: RaftNode, requests: readonly ReadIndexRequest[], index: number): void {
  const { id: from, term } = node
  for (const { from: to, readId } of requests) {
    if (to === node.id) node.reads.answered.push({ readId, index })
    else node.outbox.push({ type: 'readIndexReply', from, to, term, readId, index })
  }
}

/** The leader's answer to one of our reads. */
export function handleReadReply(
  node: RaftNode,
  message: Extract<Message, { type: 'readIndexReply' }>,
): void {
  takeAnswer(node.reads, message.readId, message.index)
}
