import type { RpcError, StatusName } from '../rpc/index.ts'

/**
 * - `refused`: the cluster decided, and changed nothing. - `neverSent`: it cannot have been done.
 * - `unanswered`: it may be done now, later, or never.
 */
export type Verdict = 'refused' | 'neverSent' | 'unanswered'

/**
 * Statuses that etcd gives with a decision. Every other one may stand for a fault on the way or a
 * change of leader, after which a write can still be committed.
 */
const DECIDED: ReadonlySet<StatusName> = new Set([
  'InvalidArgument',
  'NotFound',
  'AlreadyExists',
  'PermissionDenied',
  'ResourceExhausted',
  'FailedPrecondition',
  'OutOfRange',
  'Unimplemented',
  'DataLoss',
  'Unauthenticated',
])

/** Said of a change of members before it is proposed, though with the status of a lost call. */
export const UNHEALTHY = 'etcdserver: unhealthy cluster'

/** A learner's no is its own, not the cluster's. */
const LEARNERS_REFUSAL = 'etcdserver: rpc not supported for learner'

/** What the end of one call says of the request. `others`: more endpoints could be asked. */
export function judge(error: RpcError, others = false): Verdict {
  if (error.neverSent || (others && error.message === LEARNERS_REFUSAL)) return 'neverSent'
  return DECIDED.has(error.code) || error.message === UNHEALTHY ? 'refused' : 'unanswered'
}
