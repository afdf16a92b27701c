import { assert, EMPTY_BYTES, never } from '../../../base/index.ts'
import { LEAVE_JOINT } from './conf-change.ts'
import { isVoter } from './conf-state.ts'
import { sendHeartbeats } from './heartbeat.ts'
import { lastIndex } from './log.ts'
import { becomeFollower, resetRole, setLeader, type RaftNode } from './node.ts'
import { createProgress } from './progress.ts'
import { appendOwn, handlePropose } from './proposals.ts'
import { voteResult, type VoterAnswer } from './quorum.ts'
import { handleReadRequest } from './read-index.ts'
import { handleAppendReply, handleHeartbeatReply } from './replication.ts'
import { abortTransfer, handOver, startTransfer } from './transfer.ts'
import { NOBODY, type MemberId, type Message } from './types.ts'

/** Becomes leader, and appends an entry so that earlier ones can commit (thesis 3.6.2). */
export function becomeLeader(node: RaftNode): void {
  assert(node.role === 'candidate', 'only a candidate is elected')
  assert(node.log.snapshot === undefined, 'a leader has its whole log')
  resetRole(node, node.term)
  node.role = 'leader'
  setLeader(node, node.id)
  for (const id of node.members) {
    if (id === node.id) continue
    node.progress.set(id, createProgress(id, lastIndex(node.log), node.config))
  }
  // The inherited tail may hold a membership change, so accept none until it is applied.
  node.pendingConfIndex = lastIndex(node.log)
  appendOwn(node, [{ type: 'normal', data: EMPTY_BYTES }])
}

/** Handles a message on a leader, after the terms are reconciled. */
export function stepLeader(node: RaftNode, message: Message): void {
  switch (message.type) {
    case 'appendReply':
      return handleAppendReply(node, message)
    case 'heartbeatReply':
      return handleHeartbeatReply(node, message)
    case 'propose':
      return handlePropose(node, message)
    case 'readIndex':
      return handleReadRequest(node, message)
    case 'transferLeader':
      return startTransfer(node, message.transferee)
    case 'vote':
    case 'preVote':
    case 'voteReply':
    case 'preVoteReply':
    case 'append':
    case 'heartbeat':
    case 'snapshot':
    case 'timeoutNow':
    case 'readIndexReply':
      return
    default:
      return never(message)
  }
}

/** A tick of a leader: quorum check and end of a hand-over each election timeout, heartbeats. */
export function tickLeader(node: RaftNode): void {
  node.electionElapsed++
  node.heartbeatElapsed++
  if (node.electionElapsed >= node.config.electionTicks) checkOffice(node)
  if (node.role !== 'leader' || node.heartbeatElapsed < node.config.heartbeatTicks) return
  node.heartbeatElapsed = 0
  for (const progress of node.progress.values()) progress.recoveryDue = true
  node.reads.heard = []
  sendHeartbeats(node, node.members)
}

function checkOffice(node: RaftNode): void {
  node.electionElapsed = 0
  const voter = isVoter(node.conf, node.id)
  // A removed leader stays until a successor takes over: the others may need it for a majority.
  if (voter && node.config.checkQuorum && !quorumActive(node)) {
    return becomeFollower(node, node.term, NOBODY)
  }
  for (const progress of node.progress.values()) progress.recentActive = false
  abortTransfer(node)
  if (!voter) handOver(node)
}

/** A leader must step down when a majority no longer answers it (thesis 6.2). */
function quorumActive(node: RaftNode): boolean {
  const active = new Map<MemberId, VoterAnswer>([[node.id, 'granted']])
  for (const { id, recentActive } of node.progress.values()) {
    if (recentActive) active.set(id, 'granted')
  }
  return voteResult(node.conf, active) === 'won'
}

/** Leaves a joint configuration by itself once the change that entered it is applied (4.3). */
export function leaveJointIfDue(node: RaftNode): void {
  if (node.role !== 'leader' || !node.conf.autoLeave) return
  if (node.handout.applied < node.pendingConfIndex) return
  appendOwn(node, [{ type: 'conf', change: LEAVE_JOINT, data: EMPTY_BYTES }])
}
