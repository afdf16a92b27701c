import { EncodedMessage } from '../../../proto/generated/messages.ts'
import type { AnsweredKey } from './range.ts'

/**
 * A range whose answer is too long to be made in one go. It is gone through twice, in steps: to
 * know how long the answer is, then to answer; so it is never in memory as a whole. From its first
 * step to its last its revision must be pinned, or not yet compacted.
 */
export interface MeasuredRange {
  /** The store's revision at the start, for the header. */
  readonly headerRevision: number
  /** Of the state that is read. */
  readonly revision: number
  /** Looks at about `keysMax` more keys, or writes; true once all below is known. */
  measure(keysMax: number): boolean
  /** Of all key-values, as they stand in the answer. */
  readonly bytes: number
  /** Key-values that `next` has still to answer. */
  readonly left: number
  readonly count: number
  readonly more: boolean
  /**
   * Adds the next of them to `kvs`, by a look at no more than `keysMax` keys: there may be none
   * among those. Answers how many bytes are to be copied for them; it adds few more than
   * `bytesMax`.
   */
  next(kvs: AnsweredKey[], keysMax: number, bytesMax: number): number
}

/** Bytes of an answered key that are copied from its record. */
export function storedBytes(kv: AnsweredKey): number {
  return kv instanceof EncodedMessage ? kv.end - kv.start : 0
}
