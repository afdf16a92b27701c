import { REQUEST_COST } from '../../../base/index.ts'

/** A second with less load than this says nothing about the mix. */
const BUSY_COST = 500 * REQUEST_COST
/** A connection is light if another one has caused this many times its load. */
const LIGHT_RATIO = 4
/** After this many busy seconds without a light connection, the heavy ones have the store alone. */
const ALONE_SECONDS = 3
/** How long a member tells its peers of its lightest connection. */
const KNOWN_MS = 2000

/**
 * Tells whether heavy clients share the cluster with light ones. Short queues and small batches
 * keep a light client fast, but cost the heavy ones throughput, so they are used only when there
 * is one to protect.
 */
export class ClientMix {
  readonly #askPeers: () => Promise<readonly number[]>
  #secondsAlone = 0
  #lightest = { cost: Infinity, at: -Infinity }

  /** `askPeers` resolves with the `lightestCost` of those that answer. */
  constructor(askPeers: () => Promise<readonly number[]>) {
    this.#askPeers = askPeers
  }

  get isShared(): boolean {
    return this.#secondsAlone < ALONE_SECONDS
  }

  /** The load of the lightest connection in the last second; Infinity if there was none. */
  lightestCost(now: number): number {
    return now - this.#lightest.at < KNOWN_MS ? this.#lightest.cost : Infinity
  }

  /** Whether a connection to this member has lately caused some load, but little. */
  hasQuietClient(now: number): boolean {
    return this.lightestCost(now) < BUSY_COST
  }

  /** Takes the load that each active connection has caused in the last second. */
  noteSecond(now: number, costs: readonly number[]): void {
    const lightest = costs.reduce((a, b) => Math.min(a, b), Infinity)
    const heaviest = costs.reduce((a, b) => Math.max(a, b), 0)
    this.#lightest = { cost: lightest, at: now }
    if (costs.reduce((a, b) => a + b, 0) < BUSY_COST) return
    const isLight = (cost: number): boolean => cost * LIGHT_RATIO <= heaviest
    if (isLight(lightest)) this.#secondsAlone = 0
    else {
      // A light client of another member waits in the same log.
      void this.#askPeers().then((others) => {
        this.#secondsAlone = others.some(isLight) ? 0 : this.#secondsAlone + 1
      })
    }
  }
}
