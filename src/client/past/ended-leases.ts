import type { RequestOptions } from '../calls/retrying-caller.ts'
import type { LeaseClient } from '../lease-client.ts'

/** The lookups that run at the same time. */
const LOOKUPS_MAX = 64

/** Finds out which leases have ended, and asks about each only once. */
export class EndedLeases {
  readonly #leases: LeaseClient
  readonly #options: RequestOptions
  /** 0 is no lease. */
  readonly #known = new Set([0n])
  readonly #ended = new Set<bigint>()

  constructor(leases: LeaseClient, options: RequestOptions) {
    this.#leases = leases
    this.#options = options
  }

  /** The ended leases among these and all earlier ones. */
  async among(ids: readonly bigint[]): Promise<ReadonlySet<bigint>> {
    const unknown = [...new Set(ids)].filter((id) => !this.#known.has(id))
    for (let at = 0; at < unknown.length; at += LOOKUPS_MAX) {
      await Promise.all(unknown.slice(at, at + LOOKUPS_MAX).map((id) => this.#lookUp(id)))
    }
    return this.#ended
  }

  async #lookUp(id: bigint): Promise<void> {
    const { ttl } = await this.#leases.timeToLive(id, this.#options)
    if (ttl < 0) this.#ended.add(id)
    this.#known.add(id)
  }
}
