import type { JsonObject } from '../../../proto/index.ts'
import {
  ADDRESSES_URL,
  addressesOf,
  claimsOf,
  holderOf,
  keyOf,
  MANAGED,
  PORTS_URL,
} from './claims.ts'
import { metadataOf, nameOf, uidOf } from '../../api/metadata.ts'
import { partOf, textIn, textOf } from '../../api/json.ts'
import { ApiRefusal } from '../../client/api-client.ts'
import { Informer, type InformerWorld, type OnChange } from '../../client/informer.ts'
import { WorkQueue } from '../../client/work-queue.ts'

/** The longest expected time between a request's claim and the write of its Service. */
const GRACE_MS = 60_000

/**
 * Creates missing claims and deletes leaked ones. They arise when a server crashes between writing
 * a claim and its Service, or when another API server wrote the Services.
 */
export class ServiceClaims {
  readonly #world: InformerWorld
  /** By `namespace/name`. */
  readonly #services = new Map<string, JsonObject>()
  /** By API path. */
  readonly #claims = new Map<string, JsonObject>()
  readonly #incomplete: WorkQueue
  readonly #maybeLeaked: WorkQueue
  #synced: Promise<unknown> = Promise.resolve()

  constructor(world: InformerWorld) {
    this.#world = world
    this.#incomplete = new WorkQueue((key) => this.#complete(key), world)
    this.#maybeLeaked = new WorkQueue((place) => this.#release(place), world)
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const informers = [
      new Informer('/api/v1/services', this.#onService, this.#world),
      this.#claimsAt(ADDRESSES_URL, MANAGED.addresses),
      this.#claimsAt(PORTS_URL, MANAGED.ports),
    ]
    this.#synced = Promise.all(informers.map((informer) => informer.synced))
    await Promise.all(informers.map((informer) => informer.run()))
  }

  #claimsAt(url: string, labels: Readonly<Record<string, string>>): Informer {
    const labelSelector = Object.entries(labels)
      .map((one) => one.join('='))
      .join()
    const onClaim: OnChange = (now, before) => {
      const place = `${url}/${nameOf(now ?? before ?? {})}`
      if (now === undefined) this.#claims.delete(place)
      else this.#claims.set(place, now)
      this.#maybeLeaked.add(place)
      // Recreate the claim if its Service still needs it.
      if (now === undefined && before !== undefined) this.#incomplete.add(holderOf(before))
    }
    return new Informer(url, onClaim, this.#world, { query: { labelSelector } })
  }

  readonly #onService: OnChange = (now, before) => {
    const key = keyOf(now ?? before ?? {})
    if (now === undefined) this.#services.delete(key)
    else this.#services.set(key, now)
    this.#incomplete.add(key)
    for (const { url, name } of claimsOf(before ?? {})) this.#maybeLeaked.add(`${url}/${name}`)
  }

  /** Creates the missing claims of a Service. */
  async #complete(key: string): Promise<void> {
    await this.#synced
    const { api } = this.#world
    const service = this.#services.get(key)
    if (service === undefined) return
    // Any write allocates the missing cluster IP.
    if (lacksAddress(service)) await api.call('PATCH', urlOf(service), {}, 'merge-patch+json')
    for (const { url, name, object } of claimsOf(service)) {
      if (this.#claims.has(`${url}/${name}`)) continue
      // Throws if the Service was deleted with its claims; the queue then retries the key.
      await api.call('GET', urlOf(service))
      await api.call('POST', url, object).catch((error: unknown) => {
        if (!(error instanceof ApiRefusal) || error.code !== 'AlreadyExists') throw error
      })
    }
  }

  /** Deletes a claim that no Service uses. */
  async #release(place: string): Promise<void> {
    await this.#synced
    const { api, clock, log } = this.#world
    const claim = this.#claims.get(place)
    if (claim === undefined) return
    const service = this.#services.get(holderOf(claim)) ?? {}
    if (claimsOf(service).some(({ url, name }) => `${url}/${name}` === place)) return
    const { creationTimestamp, resourceVersion = '' } = metadataOf(claim)
    const age = clock.wallTime() - Date.parse(textOf(creationTimestamp))
    if (age < GRACE_MS) throw new Error('the claim is recent, and its Service may still be created')
    log.warn('releasing an IP or node port claim that no Service uses', {
      place,
      service: holderOf(claim),
    })
    await api.call('DELETE', place, { preconditions: { uid: uidOf(claim), resourceVersion } })
  }
}

function lacksAddress(service: JsonObject): boolean {
  const { type, clusterIP } = partOf(service, 'spec')
  return type !== 'ExternalName' && clusterIP !== 'None' && addressesOf(service).length === 0
}

function urlOf(service: JsonObject): string {
  const namespace = textIn(metadataOf(service), 'namespace')
  return `/api/v1/namespaces/${namespace}/services/${nameOf(service)}`
}
