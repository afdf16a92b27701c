import { NetworkError } from '../../base/index.ts'

const FIRST_MS = 100
const LONGEST_MS = 10_000

/**
 * How long a leader waits before it sends its state again to a peer whose disk did not take it.
 * Raft would with the next heartbeat, and each time costs a reading of the state.
 */
export class SnapshotBackoff {
  readonly #lastMs = new Map<bigint, number>()

  /**
   * The pause after a send that took so long and failed so: as long as the send, and twice the
   * last one, up to 10 s. 0 where it was not the peer's disk.
   */
  after(peer: bigint, error: unknown, tookMs: number): number {
    const code = error instanceof NetworkError ? error.peerCode : undefined
    if (code !== 'noSpace' && code !== 'io') return 0
    const doubled = 2 * (this.#lastMs.get(peer) ?? 0)
    const pauseMs = Math.min(Math.max(FIRST_MS, doubled, tookMs), LONGEST_MS)
    this.#lastMs.set(peer, pauseMs)
    return pauseMs
  }

  /** The peer has taken a state. */
  reset(peer: bigint): void {
    this.#lastMs.delete(peer)
  }
}
