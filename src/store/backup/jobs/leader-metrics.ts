import { sleep } from '../../../base/index.ts'
import type { PeerCall, RunningMember } from '../../member/index.ts'
import { realClock } from '../../../os/index.ts'
import type { BackupMetrics } from '../../server/http/index.ts'

const CALL: PeerCall<void, BackupMetrics> = { name: 'backup-metrics' }
const ASK_MS = 2000

/**
 * Only the leader takes backups, and `keelson status` may not reach it. So the followers ask it,
 * until `signal` aborts. Returns the reader of a member's metrics, with the leader's gauges.
 */
export function withLeaderMetrics(
  member: RunningMember,
  own: () => BackupMetrics,
  signal: AbortSignal,
): () => BackupMetrics {
  const { identity, peerCalls } = member
  peerCalls.serve(CALL, own)
  let ofLeader: BackupMetrics | undefined
  const follow = async (): Promise<never> => {
    for (;;) {
      const leader = member.leader()
      const follows = leader !== 0n && leader !== identity.id
      ofLeader = follows
        ? await peerCalls.ask(leader, CALL, undefined).catch(() => undefined)
        : undefined
      await sleep(realClock, ASK_MS, signal)
    }
  }
  follow().catch(() => undefined)
  return () => {
    const mine = own()
    if (ofLeader === undefined || member.leader() === identity.id) return mine
    return {
      ...mine,
      lastSuccessSeconds: Math.max(mine.lastSuccessSeconds, ofLeader.lastSuccessSeconds),
      lastFailureSeconds: Math.max(mine.lastFailureSeconds, ofLeader.lastFailureSeconds),
      lastProofSeconds: Math.max(mine.lastProofSeconds, ofLeader.lastProofSeconds),
      damaged: ofLeader.damaged,
      unsavedSeconds: ofLeader.unsavedSeconds,
    }
  }
}
