import { setTimeout as wait } from 'node:timers/promises'
import { method, type LeaseKeepAliveResponse } from '../../../../proto/index.ts'
import type { Channel, ClientStream } from '../../../../rpc/index.ts'

const TTL_SECONDS = 60
/** A lease is renewed this often within its time, as clients do. */
const RENEWALS = 3
const PACE_MS = 20
const GRANTS_IN_FLIGHT = 200
/** When a stream that has ended, as without a leader, is opened anew (as by etcd's client). */
const REOPEN_MS = 500

const grant = method('etcdserverpb.Lease', 'LeaseGrant')
const keepAlive = method('etcdserverpb.Lease', 'LeaseKeepAlive')

/** One connection, and the stream that its leases are renewed over. */
interface Place {
  readonly channel: Channel
  stream: ClientStream<{ readonly ID: bigint }, LeaseKeepAliveResponse>
}

interface Held {
  readonly id: bigint
  readonly place: Place
  /** Until when members have promised it. */
  promisedTo: number
  /** When the renewal was sent that is to be answered next. */
  askedAt: number | undefined
}

/** Leases that are kept alive, spread over one stream a connection. */
export class LeaseCrowd {
  /** Leases that ended though they were promised to live on. */
  lost = 0
  readonly #leases = new Map<bigint, Held>()
  #timer: NodeJS.Timeout | undefined
  #closed = false

  async open(channels: readonly Channel[], count: number): Promise<void> {
    const places = channels.slice(0, count).map((channel) => {
      const place = { channel, stream: channel.stream(keepAlive) }
      void this.#follow(place)
      return place
    })
    let asked = 0
    const work = async (): Promise<void> => {
      while (asked < count) {
        const place = places[asked++ % places.length]
        if (place === undefined) return
        const begun = performance.now()
        const { ID: id } = await place.channel.unary(grant, { TTL: TTL_SECONDS })
        const promisedTo = begun + TTL_SECONDS * 1000
        this.#leases.set(id, { id, place, promisedTo, askedAt: undefined })
      }
    }
    const renewing = this.#renew()
    this.#timer = setInterval(() => renewing.next(), PACE_MS)
    await Promise.all(Array.from({ length: GRANTS_IN_FLIGHT }, work))
  }

  /** How many were lost; `alive` are those that the members have. */
  check(alive: readonly bigint[]): number {
    const known = new Set(alive)
    const now = performance.now()
    const gone = [...this.#leases.values()].filter(
      ({ id, promisedTo }) => promisedTo > now && !known.has(id),
    )
    return this.lost + gone.length
  }

  close(): void {
    this.#closed = true
    clearInterval(this.#timer)
  }

  async #follow(place: Place): Promise<void> {
    while (!this.#closed) {
      await this.#read(place.stream).catch(() => undefined)
      await wait(REOPEN_MS)
      if (!this.#closed) place.stream = place.channel.stream(keepAlive)
    }
  }

  /** Renews some at each step, so that all have had their turn within their time. */
  *#renew(): Generator<undefined, never, undefined> {
    for (;;) {
      const share = Math.ceil((this.#leases.size * RENEWALS * PACE_MS) / (TTL_SECONDS * 1000))
      let left = share
      for (const lease of this.#leases.values()) {
        lease.place.stream.send({ ID: lease.id })
        lease.askedAt ??= performance.now()
        left -= 1
        if (left > 0) continue
        yield
        left = share
      }
      yield
    }
  }

  async #read(stream: AsyncIterable<LeaseKeepAliveResponse>): Promise<void> {
    for await (const { ID, TTL } of stream) {
      const lease = this.#leases.get(ID)
      if (lease === undefined) continue
      if (TTL <= 0) {
        if (lease.promisedTo > performance.now()) this.lost += 1
        this.#leases.delete(ID)
      } else if (lease.askedAt !== undefined) {
        lease.promisedTo = lease.askedAt + TTL * 1000
        lease.askedAt = undefined
      }
    }
  }
}
