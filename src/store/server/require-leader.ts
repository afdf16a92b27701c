import type { Clock, Timer } from '../../base/index.ts'
import { MemberError, type Member } from '../member/index.ts'
import type { RpcCallContext } from '../../rpc/index.ts'
import { toRpcError } from './status.ts'

/** Open streams are cancelled after this many election timeouts without a leader. */
const ELECTION_TIMEOUTS = 3

/** Whether the call has the metadata `hasleader: true`. The first value counts. */
export function requiresLeader(call: RpcCallContext): boolean {
  return call.metadata.get('hasleader')?.split(',')[0] === 'true'
}

/** Watches for the loss of the leader on behalf of one stream. */
export interface LeaderLossMonitor {
  /** Rejects with Unavailable "no leader" after three election timeouts without a leader. */
  readonly lost: Promise<never>
  stop(): void
}

/**
 * Implements `hasleader: true` for a stream: throws Unavailable "no leader" if there is none, and
 * otherwise returns a guard. As in etcd, an open stream gets a grace period, since reconnecting is
 * expensive. Returns undefined if the call does not require a leader.
 */
export function requireLeader(
  member: Pick<Member, 'leader' | 'onLeaderChange'>,
  clock: Clock,
  electionMs: number,
  call: RpcCallContext,
): LeaderLossMonitor | undefined {
  if (!requiresLeader(call)) return undefined
  if (member.leader() === 0n) throw noLeader()
  let timer: Timer | undefined
  let forget = (): void => {}
  const lost = new Promise<never>((_, reject) => {
    forget = member.onLeaderChange((leader) => {
      timer?.cancel()
      timer = undefined
      if (leader !== 0n) return
      timer = clock.after(ELECTION_TIMEOUTS * electionMs, () => reject(noLeader()))
    })
  })
  return {
    lost,
    stop: () => {
      forget()
      timer?.cancel()
    },
  }
}

function noLeader(): unknown {
  return toRpcError(new MemberError('noLeader', 'no leader is known'))
}
