import type { RaftNode } from './node.ts'
import type { MemberId } from './types.ts'

/** Starts a heartbeat round. Its number is unique in the term: answers to earlier ones differ. */
export function sendHeartbeats(node: RaftNode, to: readonly MemberId[]): void {
  const round = ++node.reads.round
  noteRoundTick(node, round)
  for (const id of to) {
    const progress = node.progress.get(id)
    if (progress === undefined) continue
    // Cap the commit index: beyond `matched` the follower's log may still differ from ours.
    const commit = Math.min(progress.matched, node.log.committed)
    progress.sentCommit = Math.max(progress.sentCommit, commit)
    const { id: from, term } = node
    node.outbox.push({ type: 'heartbeat', from, to: id, term, commit, round })
  }
}

/** Records when the round began, for the lease. Rounds older than a lease are dropped. */
function noteRoundTick(node: RaftNode, round: number): void {
  if (node.config.readMode !== 'lease') return
  const ticks = node.reads.roundTicks
  if (ticks.at(-1)?.tick !== node.time) ticks.push({ round, tick: node.time })
  const oldest = node.time - node.config.electionTicks
  while ((ticks[0]?.tick ?? Infinity) < oldest) ticks.shift()
}
