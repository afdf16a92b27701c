import { KeelsonError } from '../../../base/index.ts'

/**
 * `unsupported`: this version does not know the request. `noSpace` and `corrupt`: an alarm blocks
 * it. `moving`: it does not fit the phase of a move from etcd. Every member rejects these alike.
 * `damaged`: a record on this member's disk is corrupt.
 */
export type ApplyErrorCode = 'unsupported' | 'noSpace' | 'corrupt' | 'moving' | 'damaged'

/** An error of the state machine that belongs to none of its parts. */
export class ApplyError extends KeelsonError<ApplyErrorCode> {}
