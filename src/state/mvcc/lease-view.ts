import type { KeySpan } from './key-index/key-span.ts'

/** What writes need of the leases. A key is attached to at most one lease. */
export interface LeaseView {
  has(id: bigint): boolean
  /** `key` is as the index has it (`bytesToLatin1`). The lease exists. */
  attach(id: bigint, key: string): void
  /** Does nothing when the lease or the attachment is already gone. */
  detach(id: bigint, key: string): void
  /** The same for all of its keys in the span. */
  detachSpan(id: bigint, span: KeySpan): void
}

/** For what attaches nothing, and deletes only keys of which no lease needs to hear. */
export const NO_LEASES: LeaseView = {
  has: () => false,
  attach: () => {},
  detach: () => {},
  detachSpan: () => {},
}
