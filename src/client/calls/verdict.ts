import type { RpcError, RpcStatusName } from '../../rpc/calls/index.ts'

/**
 * What a failed attempt means for its request.
 * - `refused`: the cluster rejected it and changed nothing.
 * - `neverSent`: it cannot have been applied.
 * - `unanswered`: it may be applied now, later, or never.
 */
export type AttemptFailureKind = 'refused' | 'neverSent' | 'unanswered'

/**
 * Statuses with which etcd definitively rejects a request. Any other status may come from a network
 * fault or a leader change, after which a write can still commit.
 */
const DECIDED: ReadonlySet<RpcStatusName> = new Set([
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

/** Rejects a membership change before it is proposed, although its status is Unavailable. */
export const UNHEALTHY = 'etcdserver: unhealthy cluster'

/** Only the learner refuses. Another member may accept the call. */
const LEARNERS_REFUSAL = 'etcdserver: rpc not supported for learner'

/** Classifies the error of one attempt. `others`: the client has other endpoints to try. */
export function judge(error: RpcError, others = false): AttemptFailureKind {
  if (error.neverSent || (others && error.message === LEARNERS_REFUSAL)) return 'neverSent'
  return DECIDED.has(error.code) || error.message === UNHEALTHY ? 'refused' : 'unanswered'
}
