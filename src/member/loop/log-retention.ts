import type { MemberId, RaftStatus } from '../../raft/core/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'

/**
 * Followers that are sent the state, until they have caught up. Were the log behind it cut before,
 * they would need another state, and the next one after that: under load they never got there.
 */
export class LogRetention {
  readonly #transport: Pick<PeerTransport, 'peers'>
  readonly #behind = new Set<MemberId>()

  constructor(transport: Pick<PeerTransport, 'peers'>) {
    this.#transport = transport
  }

  /**
   * The first entry that one of them has yet to get; infinite without one. One that lacks only a
   * `few` when this is asked has caught up.
   */
  first({ lastIndex, progress }: Pick<RaftStatus, 'lastIndex' | 'progress'>, few: number): number {
    for (const id of this.#behind) if (!this.#isThere(id)) this.#behind.delete(id)
    let first = Infinity
    for (const { id, matched, next, state } of progress) {
      if (state === 'snapshot') this.#behind.add(id)
      else if (lastIndex - matched <= few) this.#behind.delete(id)
      // The state that is on its way holds what is before `next`.
      const needed = state === 'snapshot' ? next : matched + 1
      if (this.#behind.has(id)) first = Math.min(first, needed)
    }
    return first
  }

  #isThere(id: MemberId): boolean {
    return this.#transport.peers().some((peer) => peer.id === id && peer.upSince !== undefined)
  }
}
