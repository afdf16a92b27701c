import type { MemberId, RaftStatus } from '../../raft/core/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'

/**
 * Tracks followers that are sent a snapshot, until they have caught up. If the log after the
 * snapshot were truncated earlier, they would need another snapshot, and under load never finish.
 */
export class LogRetention {
  readonly #transport: Pick<PeerTransport, 'peers'>
  readonly #behind = new Set<MemberId>()

  constructor(transport: Pick<PeerTransport, 'peers'>) {
    this.#transport = transport
  }

  /**
   * The first index that a tracked follower still needs; infinite if there is none. A follower that
   * lacks at most `few` entries has caught up, and is no longer tracked.
   */
  first({ lastIndex, progress }: Pick<RaftStatus, 'lastIndex' | 'progress'>, few: number): number {
    for (const id of this.#behind) if (!this.#isThere(id)) this.#behind.delete(id)
    let first = Infinity
    for (const { id, matched, next, state } of progress) {
      if (state === 'snapshot') this.#behind.add(id)
      else if (lastIndex - matched <= few) this.#behind.delete(id)
      // The snapshot in transit covers everything before `next`.
      const needed = state === 'snapshot' ? next : matched + 1
      if (this.#behind.has(id)) first = Math.min(first, needed)
    }
    return first
  }

  /** Whether a peer may lack the entries before `index`. A follower knows only which is down. */
  isNeededBefore({ progress }: Pick<RaftStatus, 'progress'>, index: number): boolean {
    if (progress.length > 0) return progress.some(({ matched }) => matched + 1 < index)
    return this.#transport.peers().some(({ upSince }) => upSince === undefined)
  }

  #isThere(id: MemberId): boolean {
    return this.#transport.peers().some((peer) => peer.id === id && peer.upSince !== undefined)
  }
}
