import { aborted } from '../../../base/index.ts'
import { familyOf } from '../../../base/net/addresses.ts'
import { Node, Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { keyOf, keysOf } from '../../api/objects/resource.ts'
import { EventRecorder, warning } from '../../client/event-recorder.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { parseClusterCidrs, type Subnet } from '../subnets.ts'
import { applySteps } from '../nft.ts'
import { healthCheckOf, ServiceHealthCheckServers } from './service-health-check-servers.ts'
import { keepProxyMetrics, type ServiceProxySyncMetrics } from './metrics.ts'
import { replaceTable } from './nftables.ts'
import type { ServiceNftTableModel } from './rule-table.ts'
import {
  clusterIpsOf,
  proxiedPorts,
  serviceKeysOf,
  type ProxiedServicePort,
  type ServiceProxyNode,
} from './service-ports.ts'
import { hasLocalEndpoint, serviceRules } from './service-rules.ts'
import { flowCleaner, type CleanConntrackFlows } from './stale-flows.ts'
import { portName, SERVED_PORTS } from '../../api/objects/cloud.ts'
import { FreeHostPorts, type FreeHostPortsOptions } from './free-host-ports.ts'
import { nodeAnnotator } from '../host/node-annotator.ts'
import { isSame } from '../../api/objects/same.ts'
import { PEER_HEALTH_EFFECTS } from '../failover/peer-node-health-table.ts'

/** Options of {@link runServiceProxy}. */
export interface ServiceProxyOptions {
  readonly nodeName: string
  /** The pods' range in each family to serve. Other clients of a cluster IP are masqueraded. */
  readonly clusterCidr: string
  /** Where the Service `kube-dns` leads. */
  readonly dns?: ServiceProxyNode['dns']
  /** The address at which metrics are served, once a Service asks for them. */
  readonly metricsAddress?: string
  /** With these, load balancers get all other ports that the host leaves free. */
  readonly reservedPorts?: readonly string[] | undefined
  readonly servesEveryAddress?: ServiceProxyNode['servesEveryAddress']
  readonly podPorts?: FreeHostPortsOptions['podPorts']
  /** Called each time that the kernel has the current rules. */
  readonly onSynced?: () => void
}

/**
 * Keeps the nftables rules that lead from Services to their endpoints. Resolves when the
 * signal aborts, and leaves the rules in place.
 */
export async function runServiceProxy(
  deps: NodeNetworkDeps,
  options: ServiceProxyOptions,
): Promise<void> {
  const { nodeName, clusterCidr, dns, metricsAddress, reservedPorts: reserved } = options
  const clusters = parseClusterCidrs(clusterCidr)
  const events = new EventRecorder(deps, { component: 'kube-proxy', host: nodeName })
  const services = deps.informers.of(Service)
  const slices = deps.informers.of(EndpointSlice)
  const nodes = deps.informers.of(Node)
  // The rules of an earlier run stay until the caches are complete.
  await Promise.all([services.synced, slices.synced, nodes.synced])
  const unserved = (service: Service | undefined): string | undefined =>
    (service ? clusterIpsOf(service) : [])
      .map(familyOf)
      .find((family) => !clusters.some((cluster) => cluster.family === family))
  services.subscribe((now, before) => {
    const family = unserved(now)
    if (now === undefined || family === undefined || unserved(before) !== undefined) return
    const message = `The ${family} cluster address is not served: pods have no ${family} range`
    events.record(now, warning('UnsupportedIPFamily', message))
  })
  const freePorts =
    reserved && new FreeHostPorts(deps, { nodeName, reserved, podPorts: options.podPorts })
  const node = (): ServiceProxyNode => ({
    name: nodeName,
    ...placeOf(nodes.cache.get(nodeName)),
    dns,
    freePorts,
    servesEveryAddress: options.servesEveryAddress,
    peerHealth: deps.peerHealth,
  })
  const proxies = clusters.map((cluster) => new ServiceProxy(deps, node, cluster))
  const publish = nodeAnnotator(deps, nodeName, SERVED_PORTS)
  const served = (): string[] => [...new Set(proxies.flatMap((proxy) => proxy.servedAtNode))]
  const onSynced = (): void => {
    publish(freePorts && (served().toSorted().join() || 'none'))
    options.onSynced?.()
  }
  const markers: MarkServicesChanged[] = []
  await freePorts?.follow((keys) => markers.forEach((mark) => mark(keys)))
  markers.push(...proxies.map((proxy) => keepRules(deps, nodeName, proxy, onSynced)))
  if (metricsAddress !== undefined) {
    keepProxyMetrics(deps, metricsAddress, () => proxies.map(({ syncMetrics }) => syncMetrics))
  }
  await aborted(deps.signal).catch(() => undefined)
}

/** Takes the keys of the Services whose rules may be out of date. */
type MarkServicesChanged = (keys: readonly string[]) => void

/** Each family has its own table and loop, so a failure in one does not hold up the other. */
function keepRules(
  deps: NodeNetworkDeps,
  nodeName: string,
  proxy: ServiceProxy,
  onSynced: () => void,
): MarkServicesChanged {
  const requestSync = deps.host.syncOnDemand(
    `the rules for ${proxy.syncMetrics.family} Services`,
    async () => {
      const lost = await findLost(proxy.tables)
      if (lost.length > 0) proxy.forgetTable()
      await proxy.sync()
      onSynced()
      deps.host.reportRestored(lost.map((table) => `table ${table}`))
    },
  )
  const findLost = deps.host.watchTables(requestSync)
  const markChanged = (keys: readonly string[]): void => {
    for (const key of keys) proxy.changed.add(key)
    requestSync()
  }
  const markAll = (): void => markChanged(keysOf(deps.informers.of(Service).cache.list()))
  deps.informers.of(Service).subscribe((now, before) => {
    markChanged([now, before].flatMap((service) => (service ? keyOf(service.metadata) : [])))
  })
  deps.informers.of(EndpointSlice).subscribe((now, before) => {
    markChanged([now, before].flatMap((slice) => (slice ? serviceKeysOf(slice) : [])))
  })
  deps.informers.of(Node).subscribe((now, before) => {
    if (now?.metadata.name !== nodeName || isSame(placeOf(now), placeOf(before))) return
    markAll()
  })
  deps.peerHealth.subscribe((_, now, before) => {
    if (PEER_HEALTH_EFFECTS[now].steering !== PEER_HEALTH_EFFECTS[before].steering) markAll()
  })
  requestSync()
  return markChanged
}

function placeOf(node: Node | undefined): Pick<ServiceProxyNode, 'zone' | 'addresses'> {
  return {
    zone: node?.metadata.labels?.['topology.kubernetes.io/zone'],
    addresses: node?.status.addresses?.map(({ address }) => address),
  }
}

class ServiceProxy {
  /** The keys of the Services whose rules may be out of date. */
  readonly changed = new Set<string>()
  readonly #deps: NodeNetworkDeps
  readonly #node: () => ServiceProxyNode
  readonly #cluster: Subnet
  readonly #healthChecks: ServiceHealthCheckServers
  readonly #cleaners: readonly CleanConntrackFlows[]
  readonly #applied = new Map<string, readonly ProxiedServicePort[]>()
  /** Undefined while the kernel's rules are unknown: at the start, and after a failure. */
  #table: ServiceNftTableModel | undefined
  #syncedAt = 0
  #failures = 0

  constructor(deps: NodeNetworkDeps, node: () => ServiceProxyNode, cluster: Subnet) {
    this.#deps = deps
    this.#node = node
    this.#cluster = cluster
    this.#healthChecks = new ServiceHealthCheckServers(deps, cluster.family)
    this.#cleaners = (['udp', 'tcp'] as const).map((one) => flowCleaner(deps, cluster.family, one))
  }

  get syncMetrics(): ServiceProxySyncMetrics {
    return { family: this.#cluster.family, syncedAt: this.#syncedAt, failures: this.#failures }
  }

  /** The load balancers' ports to which clients should come here, since pods see their address. */
  get servedAtNode(): string[] {
    const needsLocal = ({ isExternalLocal, targets }: ProxiedServicePort): boolean =>
      isExternalLocal || targets.some(({ isLocal, isReady }) => isLocal === false && isReady)
    const isServed = (port: ProxiedServicePort): boolean =>
      port.nodeIps !== undefined && (hasLocalEndpoint(port) || !needsLocal(port))
    return [...this.#applied.values()].flatMap((ports) => ports.filter(isServed).map(portName))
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
      this.#failures += 1
      for (const { key } of plans) this.changed.add(key)
      throw error
    }
    this.#syncedAt = this.#deps.clock.wallTime()
    const now = plans.flatMap(({ ports }) => ports)
    const before = plans.flatMap(({ key }) => this.#applied.get(key) ?? [])
    for (const clean of this.#cleaners) clean(now, before)
    for (const { key, service, ports } of plans) {
      if (ports.length === 0) this.#applied.delete(key)
      else this.#applied.set(key, ports)
      this.#healthChecks.set(key, service && healthCheckOf(service, ports))
    }
  }

  #plan(key: string): ServiceWithProxiedPorts {
    const { informers } = this.#deps
    const service = informers.of(Service).cache.get(key)
    const slices = informers.of(EndpointSlice).cache.find(serviceKeysOf, key)
    const ports = service ? proxiedPorts(service, slices, this.#node(), this.#cluster.family) : []
    return { key, service, ports }
  }

  async #write(plans: readonly ServiceWithProxiedPorts[]): Promise<void> {
    const { cidr } = this.#cluster
    const rules = new Map(plans.map(({ key, ports }) => [key, serviceRules(ports, cidr)]))
    if (this.#table === undefined) this.#table = await replaceTable(rules, this.#cluster)
    else await applySteps(this.#table.update(rules))
  }
}

interface ServiceWithProxiedPorts {
  readonly key: string
  readonly service: Service | undefined
  readonly ports: readonly ProxiedServicePort[]
}
