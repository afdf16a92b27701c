// What one node believes about all nodes. It steers its traffic, and never reaches the API.
import { parseAddress } from '../../../base/net/addresses.ts'
import type { PodNetworkPeer } from '../pod-network/peers.ts'

/** What a node says about itself in its answers to probes. */
export const PRESENCES = ['trusted', 'starting', 'leaving'] as const
export type SelfReportedHealth = (typeof PRESENCES)[number]

/** `avoid` passes endpoints over while a Service has others. `refuse` resets direct calls too. */
export type UnhealthyNodeTrafficMode = 'avoid' | 'refuse'

/** What each belief does to a node's endpoints, and to its rank as the holder of an address. */
export const PEER_HEALTH_EFFECTS = {
  trusted: { steering: undefined, rank: 0 },
  /** It answers again, but not for long enough. */
  recovering: { steering: 'avoid', rank: 1 },
  /** It has booted, and the API still lists its earlier pods as ready. */
  starting: { steering: 'refuse', rank: 2 },
  /** It shuts down. */
  leaving: { steering: 'avoid', rank: 2 },
  /** Its kernel answers, and so its pods do. Its agent is stopped or busy. */
  unattended: { steering: undefined, rank: 3 },
  silent: { steering: 'refuse', rank: 3 },
  /** It has never answered, which may be the fault of a firewall that lets its pods be. */
  unheard: { steering: 'avoid', rank: 3 },
} as const

export type PeerNodeHealth = keyof typeof PEER_HEALTH_EFFECTS

/** Whether not even the node's kernel answers. */
export function isUnreachable(health: PeerNodeHealth): boolean {
  return health === 'silent' || health === 'unheard'
}

/** What tells a node's endpoints from others. */
export type PeerNodeAddresses = Pick<PodNetworkPeer, 'name' | 'hops'>

type PeerNodeHealthListener = (name: string, now: PeerNodeHealth, before: PeerNodeHealth) => void

/** The health of each node. One that is not probed is trusted. */
export class PeerNodeHealthTable {
  readonly ownName: string
  readonly #doubted = new Map<
    string,
    { readonly place: PeerNodeAddresses; readonly health: PeerNodeHealth }
  >()
  readonly #listeners: PeerNodeHealthListener[] = []
  #presence: SelfReportedHealth = 'trusted'

  constructor(ownName: string) {
    this.ownName = ownName
  }

  get presence(): SelfReportedHealth {
    return this.#presence
  }

  setPresence(now: SelfReportedHealth): void {
    const before = this.#presence
    this.#presence = now
    this.#tell(this.ownName, now, before)
  }

  of(name: string): PeerNodeHealth {
    return name === this.ownName ? this.#presence : (this.#doubted.get(name)?.health ?? 'trusted')
  }

  /** The health of the peers that this node avoids. */
  get suspects(): readonly PeerNodeHealth[] {
    const all = [...this.#doubted.values()].map(({ health }) => health)
    return all.filter((health) => PEER_HEALTH_EFFECTS[health].steering !== undefined)
  }

  /** The peers of which not even the kernel answers. */
  get unreachable(): readonly PeerNodeAddresses[] {
    return [...this.#doubted.values()].flatMap(({ place, health }) =>
      isUnreachable(health) ? place : [],
    )
  }

  set(place: PeerNodeAddresses, health: PeerNodeHealth): void {
    const before = this.of(place.name)
    if (health === 'trusted') this.#doubted.delete(place.name)
    else this.#doubted.set(place.name, { place, health })
    this.#tell(place.name, health, before)
  }

  subscribe(listener: PeerNodeHealthListener): void {
    this.#listeners.push(listener)
  }

  /** Goes by the address, since a slice may name no node, or any. */
  steer(address: string, isLocal: boolean | undefined): UnhealthyNodeTrafficMode | undefined {
    if (isLocal === true) return PEER_HEALTH_EFFECTS[this.#presence].steering && 'avoid'
    const ip = this.#doubted.size > 0 ? parseAddress(address) : undefined
    if (ip === undefined) return undefined
    for (const { place, health } of this.#doubted.values()) {
      const { steering } = PEER_HEALTH_EFFECTS[health]
      for (const { via, subnet } of place.hops) {
        // The probes say nothing certain about the host's own network.
        if (address === via) return steering && 'avoid'
        const { family, first, last } = subnet
        if (family === ip.family && first <= ip.value && ip.value <= last) return steering
      }
    }
    return undefined
  }

  #tell(name: string, now: PeerNodeHealth, before: PeerNodeHealth): void {
    if (now !== before) for (const listener of this.#listeners) listener(name, now, before)
  }
}
