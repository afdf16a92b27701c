import { aborted } from '../../../base/index.ts'
import { Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { keyOf } from '../../api/objects/resource.ts'
import type { KubeWorld } from '../../client/cache/informers.ts'
import { EventRecorder, warning } from '../../client/events.ts'
import type { NetworkWorld } from '../host/host-watch.ts'
import { parseClusterCidr } from '../ipv4.ts'
import { applySteps } from '../nft.ts'
import { syncOnDemand } from '../sync-on-demand.ts'
import { healthCheckOf, HealthChecks } from './health-checks.ts'
import { replaceTable } from './nftables.ts'
import type { RuleTable } from './rule-table.ts'
import { clusterIpsOf, proxiedPorts, serviceKeysOf, type ProxiedPort } from './service-ports.ts'
import { serviceRules } from './service-rules.ts'
import { udpFlowCleaner } from './udp-flows.ts'

/** Options of {@link runServiceProxy}. */
export interface ServiceProxyOptions {
  readonly nodeName: string
  /** The range of all pod addresses. Other clients of a cluster address are masqueraded. */
  readonly clusterCidr: string
}

/**
 * Keeps the nftables rules that lead from Services to their endpoints. Resolves when the world's
 * signal aborts, and leaves the rules in place.
 */
export async function runServiceProxy(
  world: NetworkWorld,
  { nodeName, clusterCidr }: ServiceProxyOptions,
): Promise<void> {
  const proxy = new ServiceProxy(world, nodeName, parseClusterCidr(clusterCidr).cidr)
  const events = new EventRecorder(world, { component: 'kube-proxy', host: nodeName })
  const services = world.informers.of(Service)
  const slices = world.informers.of(EndpointSlice)
  // The rules of an earlier run stay until both caches are complete.
  await Promise.all([services.synced, slices.synced])
  const requestSync = syncOnDemand(world, 'the rules for Services', async () => {
    const lost = await findLost(proxy.tables)
    if (lost.length > 0) proxy.forgetTable()
    await proxy.sync()
    world.host.reportRestored(lost.map((table) => `table ${table}`))
  })
  const findLost = world.host.watchTables(requestSync)
  const markChanged = (keys: readonly string[]): void => {
    for (const key of keys) proxy.changed.add(key)
    requestSync()
  }
  services.subscribe((now, before) => {
    markChanged([now, before].flatMap((service) => (service ? keyOf(service.metadata) : [])))
    if (now !== undefined && hasIpv6(now) && !(before && hasIpv6(before))) {
      events.record(now, warning('UnsupportedIPFamily', 'Only IPv4 cluster addresses are served'))
    }
  })
  slices.subscribe((now, before) => {
    markChanged([now, before].flatMap((slice) => (slice ? serviceKeysOf(slice) : [])))
  })
  requestSync()
  await aborted(world.signal).catch(() => undefined)
}

class ServiceProxy {
  /** The keys of the Services whose rules may be out of date. */
  readonly changed = new Set<string>()
  readonly #world: KubeWorld
  readonly #nodeName: string
  readonly #clusterCidr: string
  readonly #healthChecks: HealthChecks
  readonly #cleanUdpFlows: ReturnType<typeof udpFlowCleaner>
  readonly #applied = new Map<string, readonly ProxiedPort[]>()
  /** Undefined while the kernel's rules are unknown: at the start, and after a failure. */
  #table: RuleTable | undefined

  constructor(world: KubeWorld, nodeName: string, clusterCidr: string) {
    this.#world = world
    this.#nodeName = nodeName
    this.#clusterCidr = clusterCidr
    this.#healthChecks = new HealthChecks(world)
    this.#cleanUdpFlows = udpFlowCleaner(world)
  }

  get tables(): string[] {
    return this.#table === undefined ? [] : [this.#table.name]
  }

  /** Makes the next sync start afresh. UDP flows that began without the rules then end too. */
  forgetTable(): void {
    this.#table = undefined
    for (const key of this.#applied.keys()) this.changed.add(key)
    this.#applied.clear()
  }

  async sync(): Promise<void> {
    const keys = this.#table ? this.changed : new Set([...this.changed, ...this.#applied.keys()])
    const plans = [...keys].map((key) => this.#plan(key))
    this.changed.clear()
    try {
      await this.#write(plans)
    } catch (error) {
      this.#table = undefined
      for (const { key } of plans) this.changed.add(key)
      throw error
    }
    this.#cleanUdpFlows(
      plans.flatMap(({ ports }) => ports),
      plans.flatMap(({ key }) => this.#applied.get(key) ?? []),
    )
    for (const { key, service, ports } of plans) {
      if (ports.length === 0) this.#applied.delete(key)
      else this.#applied.set(key, ports)
      this.#healthChecks.set(key, service && healthCheckOf(service, ports))
    }
  }

  #plan(key: string): Plan {
    const { informers } = this.#world
    const service = informers.of(Service).cache.get(key)
    const slices = informers.of(EndpointSlice).cache.find(serviceKeysOf, key)
    return { key, service, ports: service ? proxiedPorts(service, slices, this.#nodeName) : [] }
  }

  async #write(plans: readonly Plan[]): Promise<void> {
    const cidr = this.#clusterCidr
    const rules = new Map(plans.map(({ key, ports }) => [key, serviceRules(ports, cidr)]))
    if (this.#table === undefined) this.#table = await replaceTable(rules, cidr)
    else await applySteps(this.#table.update(rules))
  }
}

interface Plan {
  readonly key: string
  readonly service: Service | undefined
  readonly ports: readonly ProxiedPort[]
}

function hasIpv6(service: Service): boolean {
  return clusterIpsOf(service).some((address) => address.includes(':'))
}
