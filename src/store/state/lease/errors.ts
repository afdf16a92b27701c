import { KeelsonError } from '../../../base/index.ts'

/**
 * Why the lessor rejects a request. `damaged` means a corrupt record on disk; the other codes are
 * the caller's fault and change nothing. `server/` maps each to etcd's text.
 */
export type LeaseErrorCode = 'notFound' | 'exists' | 'ttlTooLarge' | 'damaged'

/** An error of the lessor. */
export class LeaseError extends KeelsonError<LeaseErrorCode> {}
