import type { MvccKeySpan } from './key-index/key-span.ts'

/** The lease operations that writes need. A key is attached to at most one lease. */
export interface LeaseKeyAttacher {
  has(id: bigint): boolean
  /** `key` is a latin1 string. The lease must exist. */
  attach(id: bigint, key: string): void
  /** Does nothing when the lease or the attachment is already gone. */
  detach(id: bigint, key: string): void
  /** Detaches all of the lease's keys in the span. */
  detachSpan(id: bigint, span: MvccKeySpan): void
}

/** For writes that neither attach nor detach keys. */
export const NO_LEASES: LeaseKeyAttacher = {
  has: () => false,
  attach: () => {},
  detach: () => {},
  detachSpan: () => {},
}
