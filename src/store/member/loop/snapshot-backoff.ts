import { NetworkError } from '../../../base/index.ts'

const FIRST_MS = 100
const LONGEST_MS = 10_000

/**
 * Backoff for resending a snapshot to a peer whose disk rejected it. Raft would retry on the next
 * heartbeat, and each attempt reads the whole state.
 */
export class SnapshotBackoff {
  readonly #lastMs = new Map<bigint, number>()

  /**
   * Returns the pause after a failed send: the send's duration or twice the last pause, whichever
   * is longer, up to 10 s. Returns 0 if the peer's disk was not the cause.
   */
  after(peer: bigint, error: unknown, tookMs: number): number {
    const code = error instanceof NetworkError ? error.peerCode : undefined
    if (code !== 'noSpace' && code !== 'io') return 0
    const doubled = 2 * (this.#lastMs.get(peer) ?? 0)
    const pauseMs = Math.min(Math.max(FIRST_MS, doubled, tookMs), LONGEST_MS)
    this.#lastMs.set(peer, pauseMs)
    return pauseMs
  }

  /** Resets the backoff after a successful send. */
  reset(peer: bigint): void {
    this.#lastMs.delete(peer)
  }
}
