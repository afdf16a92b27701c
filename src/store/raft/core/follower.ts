import { assert, never } from '../../../base/index.ts'
import { campaign } from './campaign.ts'
import { agreementHint, commitTo, lastIndex, restoreLog, termAt, writeEntries } from './log.ts'
import { becomeFollower, type RaftNode } from './node.ts'
import { handlePropose } from './proposals.ts'
import { handleReadReply, handleReadRequest } from './read-index.ts'
import type { Entry, MemberId, Message } from './types.ts'
import { cutInflight } from './writes.ts'

/** Handles a message on a follower, after the terms are reconciled. */
export function stepFollower(node: RaftNode, message: Message): void {
  switch (message.type) {
    case 'append':
      followLeader(node, message.from)
      return handleAppend(node, message)
    case 'heartbeat':
      followLeader(node, message.from)
      return handleHeartbeat(node, message)
    case 'snapshot':
      followLeader(node, message.from)
      return handleSnapshot(node, message)
    case 'timeoutNow':
      return campaign(node, true)
    case 'propose':
      return handlePropose(node, message)
    case 'readIndex':
      return handleReadRequest(node, message)
    case 'readIndexReply':
      return handleReadReply(node, message)
    case 'vote':
    case 'preVote':
    case 'voteReply':
    case 'preVoteReply':
    case 'appendReply':
    case 'heartbeatReply':
    case 'transferLeader':
      return
    default:
      return never(message)
  }
}

function followLeader(node: RaftNode, leader: MemberId): void {
  // A new leader needs a new timeout: one drawn during an election may be too short.
  if (node.leader === leader) node.electionElapsed = 0
  else becomeFollower(node, node.term, leader)
}

function handleHeartbeat(
  node: RaftNode,
  { from: to, commit, round }: Extract<Message, { type: 'heartbeat' }>,
): void {
  commitTo(node.log, commit)
  node.outbox.push({ type: 'heartbeatReply', from: node.id, to, term: node.term, round })
}

function handleAppend(node: RaftNode, message: Extract<Message, { type: 'append' }>): void {
  const { from, prevIndex, prevTerm, entries, commit, quiet } = message
  const { log } = node
  let matched = log.committed
  if (prevIndex >= log.committed) {
    if (termAt(log, prevIndex) !== prevTerm) return refuse(node, message)
    matched = prevIndex + entries.length
    writeNew(node, entries)
    commitTo(log, Math.min(commit, matched))
  }
  if (!quiet) accept(node, from, matched)
}

/** Appends the entries that the log lacks. A conflict replaces everything from there on (3.5). */
function writeNew(node: RaftNode, entries: readonly Entry[]): void {
  const known = entries.findIndex((entry) => termAt(node.log, entry.index) !== entry.term)
  if (known < 0) return
  const fresh = entries.slice(known)
  const first = fresh[0]?.index ?? 0
  assert(first > node.log.committed, 'a leader holds every committed entry')
  if (first <= lastIndex(node.log)) cutInflight(node.writes, first)
  writeEntries(node.log, fresh)
}

/** Queues an acknowledgement up to `accepted`, which is sent once the entries are durable. */
function accept(node: RaftNode, to: MemberId, accepted: number): void {
  const { id: from, term } = node
  const waiting = node.promises.at(-1)
  let index = accepted
  // Acknowledgements are cumulative, so one covers all appends of a turn.
  if (waiting?.type === 'appendReply' && waiting.to === to && waiting.term === term) {
    index = Math.max(accepted, waiting.index)
    node.promises.pop()
  }
  const reply = { from, to, term, index, reject: false, hintIndex: 0, hintTerm: 0 }
  node.promises.push({ type: 'appendReply', ...reply })
}

function refuse(
  node: RaftNode,
  { from: to, prevIndex, prevTerm }: Extract<Message, { type: 'append' }>,
): void {
  const hint = agreementHint(node.log, Math.min(prevIndex, lastIndex(node.log)), prevTerm)
  node.outbox.push({
    type: 'appendReply',
    from: node.id,
    to,
    term: node.term,
    index: prevIndex,
    reject: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
  })
}

function handleSnapshot(
  node: RaftNode,
  { from, snapshot }: Extract<Message, { type: 'snapshot' }>,
): void {
  const { log } = node
  if (snapshot.index > log.committed) {
    // If our log already holds the snapshot's last entry, only the commit index advances.
    if (termAt(log, snapshot.index) === snapshot.term) commitTo(log, snapshot.index)
    else {
      cutInflight(node.writes, 1)
      restoreLog(log, snapshot)
    }
  }
  accept(node, from, log.committed)
}
