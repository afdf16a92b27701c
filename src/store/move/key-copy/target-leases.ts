import { sleep, type Clock } from '../../../base/index.ts'
import { ClientError, type Client } from '../../../client/index.ts'
import { MigrateError } from './migrate-error.ts'
import type { MigrationSource } from './source.ts'

const LOOK_MS = 200
const RENEWALS_AT_ONCE = 100

interface MigrationGrantedLease {
  readonly id: bigint
  readonly ttlMs: number
  renewedAt: number
}

/** The leases that a cut-over has granted. Their holders do not renew them on the target yet. */
export class TargetLeases {
  readonly #client: Client
  readonly #clock: Clock
  readonly #granted = new Map<bigint, MigrationGrantedLease>()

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

  async grant(id: bigint, ttl: number, source: MigrationSource): Promise<void> {
    try {
      await this.#client.lease.grant(ttl, { id })
    } catch (error) {
      // An interrupted earlier cut-over has granted it.
      if (!(error instanceof ClientError) || !error.message.includes('already exists')) throw error
      if (source.prefix !== '') await this.#checkCopied(id, ttl, source)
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

  /** The end of a stranger's lease with the same id would delete the copied keys. */
  async #checkCopied(id: bigint, ttl: number, source: MigrationSource): Promise<void> {
    const { grantedTtl, keyTexts } = await this.#client.lease.timeToLive(id, { keys: true })
    // In kine, all keys with one TTL share the lease of that id.
    const own = source.isKine
      ? keyTexts
      : (await source.client.lease.timeToLive(id, { keys: true })).keyTexts
    const known = new Set(own)
    const isCopied = keyTexts.every((key) => key.startsWith(source.prefix) || known.has(key))
    if (grantedTtl === ttl && isCopied) return
    const text = `the target has another lease with the id ${id.toString(16)}`
    throw new MigrateError(
      'leaseTaken',
      `${text}: revoke one of the two, and run the command again`,
    )
  }

  async #renew(leases: readonly MigrationGrantedLease[]): Promise<void> {
    for (let at = 0; at < leases.length; at += RENEWALS_AT_ONCE) {
      const renewals = leases.slice(at, at + RENEWALS_AT_ONCE).map(async (lease) => {
        await this.#client.lease.renew(lease.id)
        lease.renewedAt = this.#clock.now()
      })
      await Promise.all(renewals)
    }
  }
}
