import { KeelsonError } from '../../base/index.ts'

/**
 * `unsupported`: this version does not know the request. `noSpace` and `corrupt`: an alarm blocks
 * it. Every member rejects these alike. `damaged`: a record on this member's disk is corrupt.
 */
export type ApplyErrorCode = 'unsupported' | 'noSpace' | 'corrupt' | 'damaged'

/** An error of the state machine that belongs to none of its parts. */
export class ApplyError extends KeelsonError<ApplyErrorCode> {}
