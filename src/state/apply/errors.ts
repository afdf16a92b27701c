import { KeelsonError } from '../../base/index.ts'

/**
 * `unsupported`: the request asks for something that this version does not know. `noSpace` and
 * `corrupt`: an alarm forbids it. All are refused alike on all members. `damaged` is no refusal:
 * what is on the disk is not what was written.
 */
export type ApplyErrorCode = 'unsupported' | 'noSpace' | 'corrupt' | 'damaged'

/** A refusal, or a fault of the stored state, that is no single room's. */
export class ApplyError extends KeelsonError<ApplyErrorCode> {}
