import type { MemberContext } from '../context.ts'
import type { ClientMix } from '../load/client-mix.ts'
import type { PeerCall, PeerCalls } from '../loop/peer-calls.ts'
import type { Replication } from '../loop/replication.ts'

const PAUSE_CALL: PeerCall<void, void> = { name: 'load/pause' }
/** A member lags once a committed entry has waited this long to be applied. */
const LAG_MS = 100
/** After a pause, a flood runs for as long again, so that no member can stop it. */
const PAUSE_MS = 20

/**
 * Keeps a flood from leaving one member behind. Each member admits writes as fast as it applies
 * them itself, and a commit waits for no member to apply. So the slowest member would lag ever
 * further, and with it all of its clients. It therefore asks its peers to hold their floods back.
 */
export class FloodBrake {
  readonly #context: MemberContext
  readonly #replication: Replication
  readonly #peerCalls: PeerCalls
  readonly #mix: ClientMix
  /** The peers that have yet to answer. */
  readonly #asked = new Set<bigint>()
  #askedAt = -Infinity
  #pausedAt = -Infinity

  constructor(
    context: MemberContext,
    replication: Replication,
    peerCalls: PeerCalls,
    mix: ClientMix,
  ) {
    this.#context = context
    this.#replication = replication
    this.#peerCalls = peerCalls
    this.#mix = mix
    peerCalls.serve(PAUSE_CALL, () => this.#pause())
  }

  /** Called after each slice of applied entries. */
  applied(): void {
    const { applier } = this.#replication.loop
    if (applier.backlog === 0) return
    const now = this.#context.deps.clock.now()
    if (now - applier.waitingSince < LAG_MS || now - this.#askedAt < PAUSE_MS) return
    if (!this.#mix.hasQuietClient(now)) return
    this.#askedAt = now
    for (const { id } of this.#context.transport.peers()) {
      if (!this.#asked.has(id)) void this.#ask(id)
    }
  }

  async #ask(peer: bigint): Promise<void> {
    this.#asked.add(peer)
    await this.#peerCalls.ask(peer, PAUSE_CALL, undefined).catch(() => {
      // A peer that is down has no flood.
    })
    this.#asked.delete(peer)
  }

  #pause(): void {
    const { clock } = this.#context.deps
    const { loop, proposals } = this.#replication
    // Writes that all fit into the window are no flood.
    if (proposals.held === 0 || clock.now() - this.#pausedAt < 2 * PAUSE_MS) return
    this.#pausedAt = clock.now()
    proposals.brake()
    clock.after(PAUSE_MS, () => {
      proposals.resume()
      loop.schedule()
    })
  }
}
