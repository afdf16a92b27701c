import { isVoter } from './conf-state.ts'
import { lastIndex } from './log.ts'
import type { RaftNode } from './node.ts'
import type { Progress } from './progress.ts'
import { NOBODY, type MemberId } from './types.ts'

/**
 * Starts a leadership transfer to `to` (thesis 3.10). The leader refuses proposals, brings `to` up
 * to date and tells it to campaign at once. The attempt ends after an election timeout.
 */
export function startTransfer(node: RaftNode, to: MemberId): void {
  const progress = node.progress.get(to)
  if (progress === undefined || !isVoter(node.conf, to)) return
  if (node.transferee === to) return
  node.transferee = to
  node.electionElapsed = 0
  continueTransfer(node, progress)
}

/** Tells the transferee to campaign, once it has our whole log. */
export function continueTransfer(node: RaftNode, progress: Progress): void {
  if (node.transferee !== progress.id || progress.matched !== lastIndex(node.log)) return
  const { id: from, term } = node
  node.outbox.push({ type: 'timeoutNow', from, to: progress.id, term })
  // Its election ignores leases and may come late, so the lease is void for the rest of the term.
  node.reads.leaseBroken = true
}

/**
 * A leader that no longer votes transfers leadership to the most up-to-date voter. Stepping down at
 * once (thesis 4.2.2) risks liveness when changes take effect on apply: the others may not know
 * that the change is committed, and would then need the removed member's vote.
 */
export function handOver(node: RaftNode): void {
  let successor: Progress | undefined
  for (const id of node.conf.voters) {
    const progress = node.progress.get(id)
    if (progress !== undefined && progress.matched > (successor?.matched ?? -1)) {
      successor = progress
    }
  }
  if (successor !== undefined) startTransfer(node, successor.id)
}

/** Aborts a leadership transfer, so that proposals are accepted again. */
export function abortTransfer(node: RaftNode): void {
  node.transferee = NOBODY
}
