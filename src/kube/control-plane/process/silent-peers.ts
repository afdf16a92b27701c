import { sleep, type Clock } from '../../../base/index.ts'
import type { RaftPeerLinkStatus } from '../../../store/raft/transport/index.ts'

/** Heartbeats that a peer without a link may miss. It may still answer over its own. */
const UNLINKED_HEARTBEATS = 3
/** Election timeouts for which a peer with a link may be silent. */
const LINKED_TIMEOUTS = 2

/** What {@link watchPeers} needs of a member. */
export interface SilentPeerMonitorHost {
  readonly heartbeatMs: number
  readonly electionMs: number
  isLeader(): boolean
  /** Returns a function that unsubscribes. */
  onLeaderChange(listener: () => void): () => void
  peers(): readonly Pick<RaftPeerLinkStatus, 'id' | 'upSince' | 'lastActivity'>[]
}

type ReportSilentPeer = (id: bigint) => Promise<void>

interface SilentPeerMonitorDeps {
  readonly clock: Clock
  readonly signal: AbortSignal
}

/**
 * Reports each peer once whenever it falls silent, and again if `report` rejects. Only the leader
 * judges, since only it hears from all members. It counts only time in which it was listening.
 */
export async function watchPeers(
  member: SilentPeerMonitorHost,
  report: ReportSilentPeer,
  deps: SilentPeerMonitorDeps,
): Promise<void> {
  while (!deps.signal.aborted) {
    if (member.isLeader()) await judgeWhileLeading(member, report, deps)
    else await untilLeaderChanges(member, deps.signal)
  }
}

async function judgeWhileLeading(
  member: SilentPeerMonitorHost,
  report: ReportSilentPeer,
  { clock, signal }: SilentPeerMonitorDeps,
): Promise<void> {
  const { heartbeatMs, electionMs } = member
  const reported = new Set<bigint>()
  let listensSince = clock.now()
  for (;;) {
    const dueAt = nextCheckAt(member, clock.now())
    await sleep(clock, dueAt - clock.now(), signal).catch(() => undefined)
    if (signal.aborted || !member.isLeader()) return
    const now = clock.now()
    if (now - dueAt > electionMs / 2) listensSince = now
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

/** The earliest time at which a peer could count as silent, but at least a heartbeat from now. */
function nextCheckAt(member: SilentPeerMonitorHost, now: number): number {
  const { heartbeatMs, electionMs } = member
  const heard = member.peers().map(({ lastActivity = -Infinity }) => lastActivity)
  const earliest = Math.min(...heard) + UNLINKED_HEARTBEATS * heartbeatMs
  return Math.min(Math.max(earliest, now + heartbeatMs), now + electionMs)
}

/** Also resolves when the signal aborts. */
function untilLeaderChanges(member: SilentPeerMonitorHost, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      unsubscribe()
      signal.removeEventListener('abort', end)
      resolve()
    }
    const unsubscribe = member.onLeaderChange(end)
    signal.addEventListener('abort', end)
  })
}
