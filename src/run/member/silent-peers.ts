import { sleep, type Clock } from '../../base/index.ts'
import type { PeerStatus } from '../../raft/transport/index.ts'

/** Heartbeats that a peer without a link may miss. It may still answer over its own. */
const UNLINKED_HEARTBEATS = 3
/** Election timeouts for which a peer with a link may be silent. */
const LINKED_TIMEOUTS = 2

/** What {@link watchPeers} needs of a member. */
export interface PeerView {
  readonly heartbeatMs: number
  readonly electionMs: number
  isLeader(): boolean
  peers(): readonly Pick<PeerStatus, 'id' | 'upSince' | 'lastActivity'>[]
}

/**
 * Reports each peer once when it falls silent, and again if `report` rejects. Only the leader
 * judges, since only it hears from all members. It counts only time in which it was listening.
 */
export async function watchPeers(
  member: PeerView,
  report: (id: bigint) => Promise<void>,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
  const { heartbeatMs, electionMs } = member
  const reported = new Set<bigint>()
  let listensSince = clock.now()
  while (!signal.aborted) {
    const pauseMs = member.peers().length > 0 ? heartbeatMs : electionMs
    const dueAt = clock.now() + pauseMs
    await sleep(clock, pauseMs, signal).catch(() => undefined)
    const now = clock.now()
    if (signal.aborted || !member.isLeader() || now - dueAt > electionMs / 2) listensSince = now
    for (const { id, upSince, lastActivity = -Infinity } of member.peers()) {
      const limitMs =
        upSince === undefined ? UNLINKED_HEARTBEATS * heartbeatMs : LINKED_TIMEOUTS * electionMs
      if (now - lastActivity < limitMs) reported.delete(id)
      else if (now - listensSince >= limitMs && !reported.has(id)) {
        reported.add(id)
        report(id).catch(() => reported.delete(id))
      }
    }
  }
}
