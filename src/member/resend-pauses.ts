import { NetworkError } from '../base/index.ts'

const FIRST_MS = 100
const LONGEST_MS = 10_000

/**
 * How long a leader waits before it sends its state again to a peer whose disk did not take it.
 * Raft would with the next heartbeat, and each time costs a reading of the state.
 */
export class ResendPauses {
  readonly #lastMs = new Map<bigint, number>()

  /**
   * The pause after a send that took so long and failed so: it doubles with each refusal in a row,
   * and a large state is on its way half of the time at most. 0 where it was not the peer's disk.
   */
  after(peer: bigint, error: unknown, tookMs: number): number {
    const code = error instanceof NetworkError ? error.peerCode : undefined
    if (code !== 'noSpace' && code !== 'io') return 0
    const last = this.#lastMs.get(peer)
    const pauseMs = last === undefined ? FIRST_MS : Math.min(2 * last, LONGEST_MS)
    this.#lastMs.set(peer, pauseMs)
    return Math.max(pauseMs, tookMs)
  }

  /** The peer has taken a state. */
  reset(peer: bigint): void {
    this.#lastMs.delete(peer)
  }
}
