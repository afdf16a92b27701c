// Makes the addresses of the built-in load balancers reachable on the nodes' LAN.
import { errorText } from '../../../base/index.ts'
import { hostAddresses } from '../../../os/index.ts'
import { Node, Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { ADDRESS_ASSIGNED, wantsBalancer } from '../../api/objects/cloud.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { EventRecorder, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import {
  announceAddress,
  heldAddresses,
  holdAddress,
  isAnswered,
  isReleaseEvent,
  linkFor,
  neighboursOf,
  releaseAddress,
} from '../host/lan-address.ts'
import { addressOf, answersProbes } from '../pod-network/peers.ts'
import { serviceKeysOf } from '../proxy/service-ports.ts'
import { FloatingIpHolder, type FloatingIpHandle } from './floating-ip-holder.ts'
import { passOpenConnections } from './open-connections.ts'
import { chooseHolder, type FloatingIpCandidateNode } from './ranking.ts'
import { isUnreachable } from './peer-node-health-table.ts'

/** Holds the addresses that fall to this node. They stay when the agent ends, as its rules do. */
export class LanLoadBalancers {
  readonly #deps: NodeNetworkDeps
  readonly #nodeIp: string
  readonly #events: EventRecorder
  readonly #holders = new Map<string, FloatingIpHolder>()
  /** The node that gets each address's older connections, unless an earlier agent chose it. */
  readonly #formers = new Map<string, string>()
  /** By address. Several may share one. */
  #services = new Map<string, readonly Service[]>()
  #knowsKernel = false
  /** Node.js omits a link without a carrier, so the node has no subnet while its cable is out. */
  #isUnplugged = false

  constructor(deps: NodeNetworkDeps, nodeIp: string) {
    this.#deps = deps
    this.#nodeIp = nodeIp
    this.#events = new EventRecorder(deps, { component: 'kubelet', host: deps.peerHealth.ownName })
  }

  /** Call it when the node has the rules for Services. */
  start(): void {
    const { informers, host, peerHealth } = this.#deps
    const requestSync = host.syncOnDemand('the addresses of load balancers', () => this.#sync())
    informers.of(Service).subscribe(requestSync)
    informers.of(EndpointSlice).subscribe(requestSync)
    informers.of(Node).subscribe(requestSync)
    peerHealth.subscribe((name, now) => {
      requestSync()
      if (!isUnreachable(now)) return
      for (const [address, { isHeld }] of this.#holders) {
        const isPassed = isHeld && (this.#formers.get(address) ?? name) === name
        if (isPassed) void this.#passConnections(address)
      }
    })
    // A network manager may remove addresses that it does not know.
    host.watchLinks(isReleaseEvent, () => {
      this.#knowsKernel = false
      requestSync()
    })
    host.watchLinks((event) => this.#isUnplugged && /^\[(LINK|ADDR)\]/.test(event), requestSync)
    requestSync()
  }

  async #sync(): Promise<void> {
    if (!this.#knowsKernel) await this.#readKernel()
    const services = this.#deps.informers.of(Service).cache.find(balancerIndex, BALANCERS)
    const uses = services.flatMap((service) => addressesOf(service).map((ip) => ({ ip, service })))
    this.#services = new Map(
      [...Map.groupBy(uses, ({ ip }) => ip)].map(([ip, all]) => [
        ip,
        all.map(({ service }) => service),
      ]),
    )
    this.#isUnplugged = services.length > 0 && !hostAddresses().includes(this.#nodeIp)
    for (const address of this.#services.keys()) {
      const link = this.#holders.has(address) ? undefined : linkFor(address, this.#nodeIp)
      if (link !== undefined) this.#add(address, link, false)
    }
    if (this.#holders.size === 0) return
    const isNeighbour = neighboursOf(this.#nodeIp)
    for (const [address, holder] of this.#holders) {
      const candidates = this.#candidates(address, isNeighbour)
      holder.follow(chooseHolder(address, candidates), this.#deps.peerHealth.suspects)
      if (!this.#services.has(address) && holder.isIdle) this.#holders.delete(address)
    }
  }

  async #readKernel(): Promise<void> {
    const believed = [...this.#holders].filter(([, { isHeld }]) => isHeld)
    this.#knowsKernel = true
    const held = await heldAddresses().catch((error: unknown) => {
      this.#knowsKernel = false
      throw error
    })
    for (const [address, holder] of believed) {
      if (!held.some((one) => one.address === address)) holder.onLost()
    }
    for (const { address, link, hasLifetime } of held) {
      if (!hasLifetime && !this.#holders.has(address)) this.#add(address, link, true)
    }
  }

  /** A node of another subnet could not answer for the address. */
  #candidates(
    address: string,
    isNeighbour: (ip: string) => boolean,
  ): readonly FloatingIpCandidateNode[] {
    const { informers, peerHealth } = this.#deps
    const slices = informers.of(EndpointSlice).cache
    const names = (this.#services.get(address) ?? [])
      .flatMap(({ metadata }) => slices.find(serviceKeysOf, keyOf(metadata)))
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ conditions, nodeName }) => (conditions?.ready === false ? [] : (nodeName ?? [])))
    const nodes = [...new Set(names)]
      .flatMap((name) => informers.of(Node).cache.get(name) ?? [])
      .filter((node) => isNeighbour(addressOf(node, 'IPv4') ?? ''))
    // An agent before 0.4.0 would not take the address of a cordoned node.
    const isAgreed = nodes.every(answersProbes)
    return nodes.map(({ metadata: { name }, spec }) => {
      return { name, health: peerHealth.of(name), isCordoned: isAgreed && !!spec.unschedulable }
    })
  }

  #add(address: string, link: string, isHeld: boolean): void {
    const report = (event: KubeEventDraft): void => {
      for (const service of this.#services.get(address) ?? []) this.#events.record(service, event)
    }
    // A node that was cut off has always chosen itself, and learns of its stand-in only by ARP.
    let standIn: string | undefined
    const lan: FloatingIpHandle = {
      address,
      report,
      isAnswered: async (check) => {
        // A host does not answer its own probe, for example for the API's virtual IP.
        if (!holder.isHeld && hostAddresses().includes(address)) return true
        if (!(await isAnswered(address, link, check))) return false
        standIn = this.#standInFor(address)
        const isNews = holder.isHeld && standIn && standIn !== this.#formers.get(address)
        if (isNews) await this.#passConnections(address, standIn)
        return true
      },
      take: async (former) => {
        await this.#passConnections(address, former ?? standIn)
        await holdAddress(address, link)
      },
      announce: () => {
        announceAddress(address, link).catch((error: unknown) => {
          report(warning('AddressNotAnnounced', errorText(error)))
        })
      },
      release: async () => {
        await releaseAddress(address, link)
        await this.#passConnections(address)
      },
    }
    const holder = new FloatingIpHolder(this.#deps, this.#deps.peerHealth.ownName, lan, isHeld)
    this.#holders.set(address, holder)
  }

  /** The node that the others choose while they miss this one. */
  #standInFor(address: string): string | undefined {
    const others = this.#candidates(address, neighboursOf(this.#nodeIp))
      .filter(
        ({ name, health }) => name !== this.#deps.peerHealth.ownName && !isUnreachable(health),
      )
      .map((one) => ({ ...one, health: 'trusted' as const }))
    return chooseHolder(address, others).holder
  }

  /** The clients of a dead holder are better served by a reset. */
  async #passConnections(address: string, former = ''): Promise<void> {
    const { informers, peerHealth, log } = this.#deps
    const node = informers.of(Node).cache.get(former)
    const ip = node && !isUnreachable(peerHealth.of(former)) ? addressOf(node, 'IPv4') : undefined
    this.#formers.set(address, former)
    await passOpenConnections(address, ip).catch((error: unknown) => {
      log.warn('cannot keep the open connections to an address that moved to this node', {
        address,
        error: errorText(error),
      })
    })
  }
}

const BALANCERS = 'balancers'

function balancerIndex(service: Service): readonly string[] {
  return addressesOf(service).length > 0 ? [BALANCERS] : []
}

/** Another provider announces its own addresses. */
function addressesOf(service: Service): readonly string[] {
  const { conditions = [], loadBalancer } = service.status ?? {}
  if (!wantsBalancer(service) || !conditions.some(({ type }) => type === ADDRESS_ASSIGNED))
    return []
  return (loadBalancer?.ingress ?? []).flatMap(({ ip, ipMode }) =>
    ip && ipMode !== 'Proxy' ? ip : [],
  )
}
