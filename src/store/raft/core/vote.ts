import type { VoteRequest } from './campaign.ts'
import { isUpToDate, known } from './log.ts'
import { isUnsure, type RaftNode } from './node.ts'
import { NOBODY } from './types.ts'

/** Answers any candidate: it may be a member whose addition is not applied here yet. */
export function handleVoteRequest(node: RaftNode, message: VoteRequest): void {
  const { from, term, type } = message
  const free = node.vote === NOBODY && node.leader === NOBODY
  const able = node.vote === from || free || (type === 'preVote' && term > node.term)
  const granted = able && isUpToDate(node.log, message.lastIndex, message.lastTerm)
  const doubt = granted && isUnsure(node) ? ({ unsure: true } as const) : {}
  const answer = { reject: !granted, ...doubt, ...known(node.log) }
  const reply = { from: node.id, to: from, term: node.term, ...answer }
  if (type === 'preVote') {
    // A grant carries the term that was asked about; a refusal carries our term.
    node.outbox.push({ type: 'preVoteReply', ...reply, term: granted ? term : node.term })
    return
  }
  if (!granted) {
    node.outbox.push({ type: 'voteReply', ...reply })
    return
  }
  node.vote = from
  // A unanimous election needs the longest log, so let the voters that refused campaign first.
  node.electionElapsed = isUnsure(node) ? -node.config.electionTicks : 0
  node.promises.push({ type: 'voteReply', ...reply })
}
