import type { Random } from '../../../base/index.ts'
import type { MemberId, Message } from '../../../store/raft/core/index.ts'
import { chance } from '../draw.ts'
import type { RaftNetworkConditions } from './profile.ts'
import { SimNetworkTopology } from '../network/sim-network-topology.ts'

/** The longest extra delay of a stray message, in time units. */
const STRAY_MAX = 1000

/** The network's callbacks into the cluster. */
export interface RaftNetworkHost {
  readonly random: Random
  later(units: number, fire: () => void): void
  deliver(message: Message): void
  /** The message did not and will not arrive. */
  lost(message: Message): void
  count(what: string): void
}

/** An unreliable network, which loses, duplicates, delays and reorders messages. */
export class SimRaftNetwork {
  weather: RaftNetworkConditions
  readonly topology = new SimNetworkTopology()
  readonly #host: RaftNetworkHost

  constructor(weather: RaftNetworkConditions, host: RaftNetworkHost) {
    this.weather = weather
    this.#host = host
  }

  send(message: Message): void {
    const { random } = this.#host
    const { lossRate, duplicateRate } = this.weather
    if (!this.topology.reaches(nameOf(message.from), nameOf(message.to))) {
      return this.#host.lost(message)
    }
    if (chance(random, lossRate)) {
      this.#host.count('loss')
      return this.#host.lost(message)
    }
    this.#travel(message)
    // A snapshot travels on its own stream and is never duplicated.
    if (message.type === 'snapshot' || !chance(random, duplicateRate)) return
    this.#host.count('duplicate')
    this.#travel(message)
  }

  #travel(message: Message): void {
    const { random } = this.#host
    const { delayMax, strayRate } = this.weather
    let delay = 1 + random.below(delayMax)
    if (chance(random, strayRate)) {
      this.#host.count('stray')
      delay += random.below(STRAY_MAX)
    }
    this.#host.later(delay, () => this.#host.deliver(message))
  }
}

/** A member's name in the topology. */
export function nameOf(id: MemberId): string {
  return id.toString()
}
