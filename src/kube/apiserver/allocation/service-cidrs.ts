import type { JsonObject } from '../../../proto/index.ts'
import { MANAGED } from './claims.ts'
import { isWithin, serviceNetwork } from './service-ranges.ts'
import { finalizersOf, metadataOf, nameOf } from '../../api/metadata.ts'
import { parseAddress, parseNetwork, type Address } from '../../api/addresses.ts'
import { objectsOf, partOf, textIn } from '../../api/json.ts'
import { timeText } from '../../api/times.ts'
import { Informer, type InformerWorld } from '../../client/informer.ts'
import { WorkQueue } from '../../client/work-queue.ts'

const NETWORKS = '/apis/networking.k8s.io/v1/servicecidrs'
const ADDRESSES = '/apis/networking.k8s.io/v1/ipaddresses'
/** Kubernetes' finalizer, so that either implementation can take over from the other. */
const FINALIZER = 'networking.k8s.io/service-cidr-finalizer'
/** An API server that has not seen the deletion yet may still allocate from the range. */
const GRACE_MS = 10_000
const MERGE = 'merge-patch+json'
const IN_USE =
  'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ' +
  'ServiceCIDR'

/** Blocks the deletion of a ServiceCIDR while it is the only one that covers an allocated IP. */
export class ServiceNetworks {
  readonly #world: InformerWorld
  readonly #queue: WorkQueue
  readonly #networks: Informer
  readonly #addresses: Informer

  constructor(world: InformerWorld) {
    this.#world = world
    this.#queue = new WorkQueue((uid) => this.#check(uid), world)
    const look = (): void => {
      for (const uid of this.#networks.objects.keys()) this.#queue.add(uid)
    }
    const labelSelector = Object.entries(MANAGED.addresses)
      .map((one) => one.join('='))
      .join()
    const options = { metadataOnly: true, query: { labelSelector } }
    this.#networks = new Informer(NETWORKS, look, world)
    // Only the deletion of an IPAddress can unblock a ServiceCIDR.
    this.#addresses = new Informer(ADDRESSES, (now) => now ?? look(), world, options)
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    await Promise.all([this.#networks.run(), this.#addresses.run()])
  }

  async #check(uid: string): Promise<void> {
    await Promise.all([this.#networks.synced, this.#addresses.synced])
    const network = this.#networks.objects.get(uid)
    if (network === undefined) return
    const { resourceVersion = '', deletionTimestamp } = metadataOf(network)
    const finalizers = finalizersOf(network)
    const isHeld = finalizers.includes(FINALIZER)
    const place = `${NETWORKS}/${nameOf(network)}`
    const hold = (next: readonly string[]): Promise<unknown> => {
      const metadata = { resourceVersion, finalizers: [...next] }
      return this.#world.api.call('PATCH', place, { metadata }, MERGE)
    }
    if (deletionTimestamp === undefined)
      return void (isHeld || (await hold([...finalizers, FINALIZER])))
    if (!isHeld) return
    if (this.#isUsed(network)) return this.#reportInUse(network)
    const { clock } = this.#world
    const leftMs = Date.parse(textIn(metadataOf(network), 'deletionTimestamp')) + GRACE_MS
    const waitMs = leftMs - clock.wallTime()
    if (waitMs > 0) clock.after(waitMs, () => this.#queue.add(uid))
    else await hold(finalizers.filter((one) => one !== FINALIZER))
  }

  /** Whether an allocated IP lies in this ServiceCIDR and in no other that remains. */
  #isUsed(network: JsonObject): boolean {
    const others = [...this.#networks.objects.values()].filter(
      (other) => metadataOf(other)['deletionTimestamp'] === undefined,
    )
    for (const claim of this.#addresses.objects.values()) {
      const address = parseAddress(nameOf(claim))
      if (address === undefined || !holds(network, address)) continue
      if (!others.some((other) => holds(other, address))) return true
    }
    return false
  }

  async #reportInUse(network: JsonObject): Promise<void> {
    const conditions = objectsOf(partOf(network, 'status')['conditions'])
    if (conditions.some(({ reason }) => reason === 'Terminating')) return
    const { api, clock } = this.#world
    const ready = { type: 'Ready', status: 'False', reason: 'Terminating', message: IN_USE }
    const lastTransitionTime = timeText(clock.wallTime())
    const others = conditions.filter(({ type }) => type !== 'Ready')
    const status = { conditions: [...others, { ...ready, lastTransitionTime }] }
    await api.call('PATCH', `${NETWORKS}/${nameOf(network)}/status`, { status }, MERGE)
  }
}

function holds(network: JsonObject, address: Address): boolean {
  const cidrs = (partOf(network, 'spec')['cidrs'] ?? []) as readonly string[]
  return cidrs.some((text) => {
    const parsed = parseNetwork(text)
    return parsed !== undefined && isWithin(serviceNetwork(parsed), address)
  })
}
