import type { Clock } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'

/** kube-apiserver's default `--event-ttl`. */
const TTL_MS = 3_600_000
const SHARED_MS_MAX = 60_000

/**
 * Supplies the etcd leases that expire Events an hour after their last write. Events written within
 * a minute share a lease, since a grant costs as much as writing an Event.
 */
export class EventTtlLeases {
  readonly #client: Client
  readonly #clock: Clock
  readonly #ttlMs: number
  #lease: Promise<bigint> | undefined
  #until = 0

  constructor(client: Client, clock: Clock, ttlMs = TTL_MS) {
    this.#client = client
    this.#clock = clock
    this.#ttlMs = ttlMs
  }

  /** The lease for an Event written now. */
  current(): Promise<bigint> {
    const now = this.#clock.now()
    if (this.#lease !== undefined && now < this.#until) return this.#lease
    const sharedMs = Math.min(SHARED_MS_MAX, this.#ttlMs / 20)
    this.#until = now + sharedMs
    const lease = this.#client.lease
      .grant(Math.ceil((this.#ttlMs + sharedMs) / 1000))
      .then(({ id }) => id)
    lease.catch(() => {
      this.#lease = undefined
    })
    this.#lease = lease
    return lease
  }
}
