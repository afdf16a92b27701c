import { EncodedMessage } from '../../../../proto/generated/messages.ts'
import type { RangeReplyKeyValue } from './range.ts'

/**
 * A range too large to answer in one step. It is scanned twice, in steps: once to measure the reply
 * and once to produce it, so the whole reply is never in memory. Its revision must stay pinned or
 * uncompacted throughout.
 */
export interface TwoPassRangeScan {
  /** The store's revision at the start, for the header. */
  readonly headerRevision: number
  /** The revision being read. */
  readonly revision: number
  /** Examines about `keysMax` more keys or writes. Returns true once the fields below are final. */
  measure(keysMax: number): boolean
  /** The encoded size of all key-values in the reply. */
  readonly bytes: number
  /** The number of key-values that `next` has yet to produce. */
  readonly left: number
  readonly count: number
  readonly more: boolean
  /**
   * Examines at most `keysMax` keys and adds those that match, possibly none, to `kvs`. Returns the
   * bytes to copy for them, which exceed `bytesMax` only slightly.
   */
  next(kvs: RangeReplyKeyValue[], keysMax: number, bytesMax: number): number
  /** Frees what was read ahead. Call it in the end, and when no more keys are wanted soon. */
  release?(): void
}

/** The bytes that a reply copies from this key's record. */
export function storedBytes(kv: RangeReplyKeyValue): number {
  return kv instanceof EncodedMessage ? kv.end - kv.start : 0
}
