import { never } from '../../../base/index.ts'
import { recordVote } from './campaign.ts'
import { isVoter } from './conf-state.ts'
import { stepFollower } from './follower.ts'
import { becomeFollower, type RaftNode } from './node.ts'
import type { Message } from './types.ts'

/** Handles a message on a candidate or pre-candidate, after the terms are reconciled. */
export function stepCandidate(node: RaftNode, message: Message): void {
  switch (message.type) {
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      becomeFollower(node, message.term, message.from)
      return stepFollower(node, message)
    case 'preVoteReply':
    case 'voteReply':
      return handleVoteReply(node, message)
    case 'vote':
    case 'preVote':
    case 'appendReply':
    case 'heartbeatReply':
    case 'propose':
    case 'readIndex':
    case 'readIndexReply':
    case 'timeoutNow':
    case 'transferLeader':
      return
    default:
      return never(message)
  }
}

function handleVoteReply(
  node: RaftNode,
  { type, from, term, reject, unsure }: Extract<Message, { type: 'voteReply' | 'preVoteReply' }>,
): void {
  if (!isVoter(node.conf, from)) return
  if ((type === 'preVoteReply') !== (node.role === 'preCandidate')) return
  // A grant from an earlier pre-vote is for an earlier term and does not count.
  const expected = type === 'preVoteReply' && !reject ? node.term + 1 : node.term
  const grant = unsure === true ? 'unsure' : 'granted'
  if (term === expected) recordVote(node, from, reject ? 'refused' : grant)
}
