/** Longer than an election, and too short for a user to give up on Keelson. */
const GAP_MS = 10_000

/**
 * Whether a member may still trust the proof of a cut-over. While Keelson is down or cut off, the
 * user may disarm the fence and write to etcd, so the trust ends at the first gap in the watch.
 */
export class CutOverProofValidity {
  #renewedAt = -Infinity

  get isUnbroken(): boolean {
    return performance.now() - this.#renewedAt < GAP_MS
  }

  /** The fence was just seen, here or by a leader whose own watch is unbroken. */
  confirm(): void {
    this.#renewedAt = performance.now()
  }

  /** Nothing can be missed at the moment, which does not mend an earlier gap. */
  extend(): void {
    if (this.isUnbroken) this.confirm()
  }
}
