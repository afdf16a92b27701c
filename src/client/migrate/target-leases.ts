import { sleep, type Clock } from '../../base/index.ts'
import { ClientError, type Client } from '../index.ts'

const LOOK_MS = 200
const RENEWALS_AT_ONCE = 100

interface Granted {
  readonly id: bigint
  readonly ttlMs: number
  renewedAt: number
}

/** The leases that a cut-over has granted. Their holders do not renew them on the target yet. */
export class TargetLeases {
  readonly #client: Client
  readonly #clock: Clock
  readonly #granted = new Map<bigint, Granted>()

  constructor(client: Client, clock: Clock) {
    this.#client = client
    this.#clock = clock
  }

  get size(): number {
    return this.#granted.size
  }

  has(id: bigint): boolean {
    return this.#granted.has(id)
  }

  async grant(id: bigint, ttl: number): Promise<void> {
    try {
      await this.#client.lease.grant(ttl, { id })
    } catch (error) {
      // An interrupted earlier cut-over has granted it.
      if (!(error instanceof ClientError) || !error.message.includes('already exists')) throw error
      await this.#client.lease.renew(id)
    }
    this.#granted.set(id, { id, ttlMs: 1000 * ttl, renewedAt: this.#clock.now() })
  }

  /** Renews each lease after a third of its TTL, until `signal` aborts. Never rejects. */
  async keepAlive(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const now = this.#clock.now()
      const due = [...this.#granted.values()].filter((it) => now - it.renewedAt > it.ttlMs / 3)
      // If a lease expires, the cut-over finds its keys missing.
      await this.#renew(due).catch(() => undefined)
      await sleep(this.#clock, LOOK_MS, signal).catch(() => undefined)
    }
  }

  /** Gives every lease its full TTL. */
  renewAll(): Promise<void> {
    return this.#renew([...this.#granted.values()])
  }

  async #renew(leases: readonly Granted[]): Promise<void> {
    for (let at = 0; at < leases.length; at += RENEWALS_AT_ONCE) {
      const renewals = leases.slice(at, at + RENEWALS_AT_ONCE).map(async (lease) => {
        await this.#client.lease.renew(lease.id)
        lease.renewedAt = this.#clock.now()
      })
      await Promise.all(renewals)
    }
  }
}
