import type { HeapItem } from '../../../base/index.ts'
import { AttachedKeys } from './attached-keys.ts'

/** One lease in memory. */
export class Lease implements HeapItem {
  readonly id: bigint
  /** Seconds, as granted. */
  readonly ttl: number
  /** Seconds left at the last checkpoint; 0 when there is none. */
  remaining: number
  /** When the last checkpoint was applied, on this member's clock; infinite until that is known. */
  sinceMs = Infinity
  /** The attached keys, as latin1 strings. */
  readonly keys = new AttachedKeys()
  /** On a leader: when it ends, on the leader's clock. Infinite while it is not armed. */
  expiryMs = Infinity
  /** On a leader: when to report it as expired, for the first time or again. */
  dueMs = Infinity
  /** On a leader: its first checkpoint may be proposed but not yet applied. */
  checkpointing = false
  /** On a leader: a client has renewed it here, or may have under the previous leader. */
  renewing = false
  heapSlot = -1

  constructor(id: bigint, ttl: number, remaining: number) {
    this.id = id
    this.ttl = ttl
    this.remaining = remaining
  }
}
