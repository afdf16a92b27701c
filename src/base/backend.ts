import type { ValuePartReader } from './disk.ts'

/**
 * The state machine's durable map, as the code that applies entries sees it. A write is visible to
 * the next `get` at once. It reaches the disk later, in one atomic batch with the applied index and
 * the other writes of the same entries. The stores share one backend, each under its own key
 * prefixes.
 */
export interface StateMachineBackend {
  get(key: Uint8Array): Uint8Array | undefined
  /** Undefined unless a part of this value costs less than the whole. */
  partsOf?(key: Uint8Array): ValuePartReader | undefined
  put(key: Uint8Array, value: Uint8Array): void
  del(key: Uint8Array): void
  /**
   * Calls `save` just before each flush, when it may still write. Use it for values that change
   * often and need saving only once per batch.
   */
  beforeFlush(save: () => void): void
}
