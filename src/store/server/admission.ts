import { errorText, type Log } from '../../base/index.ts'
import { MemberError, type Member } from '../member/index.ts'
import type { Method, RangeRequest } from '../../proto/index.ts'
import { RpcError, type RpcServiceTable } from '../../rpc/index.ts'
import { intercept } from './interceptors.ts'
import { requiresLeader } from './require-leader.ts'
import { toRpcError } from './status.ts'

/**
 * Applies the checks common to all services. A learner, which may lag far behind, serves only
 * Status, Snapshot and serializable ranges. A call that requires a leader fails while there is
 * none. Errors are mapped to etcd's statuses, and unexpected ones are logged.
 */
export function admitted(
  services: RpcServiceTable,
  member: Pick<Member, 'leader' | 'learner' | 'move'>,
  log: Log,
): RpcServiceTable {
  return intercept(services, (method) => ({
    begin: (context, request) => {
      // Only a member that was started without --move-from has open ports during a move.
      if (member.move.isUnderWay) throw new MemberError('stopped', 'a move is under way')
      if (member.learner() && !servedByLearner(method, request)) {
        throw new MemberError('learner', `a learner does not serve ${method.name}`)
      }
      // Handlers of request streams check for a leader themselves, for the stream's lifetime.
      if (!method.requestStream && member.leader() === 0n && requiresLeader(context)) {
        throw new MemberError('noLeader', 'no leader is known')
      }
    },
    refuse: (error) => {
      const mapped = toRpcError(error)
      if (!(mapped instanceof RpcError)) {
        log.error('a call failed with an unexpected error', {
          method: method.path,
          error: errorText(mapped),
        })
      }
      return mapped
    },
  }))
}

const SERVED_BY_LEARNERS: ReadonlySet<string> = new Set([
  '/etcdserverpb.Maintenance/Status',
  '/etcdserverpb.Maintenance/Snapshot',
])

function servedByLearner(method: Method, request: unknown): boolean {
  if (method.path === '/etcdserverpb.KV/Range') return (request as RangeRequest).serializable
  return SERVED_BY_LEARNERS.has(method.path)
}
