// Machines on one LAN. Their agents run the product's probes, steering and address holders. The
// kernels, the packets and ARP are models, and there is no API server: no object ever changes.
import { chance, sleep } from '../../../base/index.ts'
import type { Service } from '../../../kube/api/generated/core.ts'
import type { EndpointSlice } from '../../../kube/api/generated/discovery.ts'
import {
  FloatingIpHolder,
  type FloatingIpHandle,
} from '../../../kube/network/failover/floating-ip-holder.ts'
import { chooseHolder } from '../../../kube/network/failover/ranking.ts'
import { PeerNodeHealthTable } from '../../../kube/network/failover/peer-node-health-table.ts'
import type { PathProbeListener } from '../../../kube/network/pod-network/paths/path-probe-sockets.ts'
import {
  PeerNodeProbes,
  type PathProbeTransport,
} from '../../../kube/network/pod-network/paths/peer-node-probes.ts'
import type { PodNetworkPeer, OwnNodeNetwork } from '../../../kube/network/pod-network/peers.ts'
import { proxiedPorts, type ProxiedServicePort } from '../../../kube/network/proxy/service-ports.ts'
import { parseClusterCidr, type Subnet } from '../../../kube/network/subnets.ts'
import type { SimHost } from '../host.ts'
import type { SimProcessWithDisk } from '../members/sim-process-with-disk.ts'
import type { SimWorld } from '../sim-world.ts'
import { CHECKS, REQUEST_GAP_MS } from '../../../kube/network/host/arp.ts'

const ADDRESS = '192.0.2.200'
const OFFER = { backend: 'routes', mtu: 1500 } as const
const SERVICE = {
  metadata: { namespace: 'default', name: 'web' },
  spec: { clusterIP: '10.96.0.2', ports: [{ port: 80, protocol: 'TCP' }] },
} as unknown as Service

/** The network, whose fields the faults set. */
export class SimLan {
  readonly world: SimWorld
  readonly nodes: readonly FailoverSimNode[]
  lossRate = 0
  latencyMs = 1
  /** How often a node has taken or released the address. */
  moves = 0

  constructor(world: SimWorld, size: number) {
    this.world = world
    this.nodes = Array.from({ length: size }, (_, at) => new FailoverSimNode(this, at + 1))
  }

  /** The nodes that answer a client of the LAN for the address. */
  get holders(): readonly FailoverSimNode[] {
    return this.nodes.filter((node) => node.holdsAddress && node.isPlugged)
  }

  passes(from: FailoverSimNode, to: FailoverSimNode): boolean {
    return from.isPlugged && to.isPlugged && !chance(this.world.random, this.lossRate)
  }

  /** Carries a packet of the pod network to a node's kernel. */
  send(from: FailoverSimNode, to: string, onArrival: (node: FailoverSimNode) => void): void {
    const node = this.nodes.find(({ peer }) => peer.probeAddress === to)
    if (!node || from.lacksPodNetwork || node.lacksPodNetwork || !this.passes(from, node)) return
    this.world.clock.after(this.latencyMs * (0.5 + this.world.random.next()), () => onArrival(node))
  }
}

/** A machine with one pod of a load balancer. */
export class FailoverSimNode {
  readonly peer: PodNetworkPeer
  readonly podIp: string
  readonly agent: SimProcessWithDisk
  peerHealth: PeerNodeHealthTable
  isPlugged = true
  lacksPodNetwork = false
  holdsAddress = false
  hasPod = true
  readonly #lan: SimLan
  readonly #subnet: Subnet
  #toAgent: (receive: (listener: PathProbeListener) => void) => void = () => undefined

  constructor(lan: SimLan, number: number) {
    const name = `node-${number}`
    const address = `192.0.2.${number}`
    const subnet = parseClusterCidr(`10.244.${number}.0/24`)
    const place = { name, address, hops: [{ subnet, via: address }], offer: OFFER }
    this.peer = { ...place, probeAddress: subnet.firstAddress, answersProbes: true, isReady: true }
    this.podIp = `10.244.${number}.2`
    this.peerHealth = new PeerNodeHealthTable(name)
    this.#lan = lan
    this.#subnet = subnet
    this.agent = lan.world.addMember(name)
    this.agent.start((host) => this.#runAgent(host))
  }

  cutPower(): void {
    this.agent.crash()
    this.isPlugged = false
    this.holdsAddress = false
    this.hasPod = false
  }

  /** This node's rules for a Service with the pods of some nodes. */
  portFor(nodes: readonly FailoverSimNode[]): ProxiedServicePort {
    const endpoints = nodes.map(({ podIp, peer }) => {
      return { addresses: [podIp], conditions: {}, nodeName: peer.name }
    })
    const ports = [{ name: '', port: 80, protocol: 'TCP' }]
    const slice = { addressType: 'IPv4', ports, endpoints } as unknown as EndpointSlice
    const node = { name: this.peer.name, peerHealth: this.peerHealth }
    return proxiedPorts(SERVICE, [slice], node)[0] as ProxiedServicePort
  }

  async #runAgent(host: SimHost): Promise<void> {
    const { name, address } = this.peer
    const peerHealth = (this.peerHealth = new PeerNodeHealthTable(name))
    if (!this.hasPod) peerHealth.setPresence('starting')
    const ignore = (): void => undefined
    const deps = { ...host, peerHealth, signal: new AbortController().signal }
    const hooks = { onChange: ignore, onProblem: ignore, report: ignore }
    const probes = new PeerNodeProbes(deps, {
      ...hooks,
      open: (_, listener) => this.#wire(host, listener),
    })
    const peers = this.#lan.nodes.map(({ peer }) => peer)
    const ranges = { clusters: [this.#subnet], subnets: [this.#subnet], unrouted: [] } as const
    const self: OwnNodeNetwork = { ...OFFER, ...ranges, address, uplink: undefined, networks: [] }
    probes.plan(
      self,
      peers.filter((peer) => peer !== this.peer),
      () => undefined,
    )
    await probes.listen(this.#subnet, ['routes'])
    probes.start()
    const holder = new FloatingIpHolder(deps, name, this.#address(host), this.holdsAddress)
    const candidate = (peer: PodNetworkPeer) => ({
      ...peer,
      health: peerHealth.of(peer.name),
      isCordoned: false,
    })
    const follow = (): void =>
      holder.follow(chooseHolder(ADDRESS, peers.map(candidate)), peerHealth.suspects)
    peerHealth.subscribe(follow)
    follow()
  }

  #wire({ clock }: SimHost, listener: PathProbeListener): PathProbeTransport {
    const lan = this.#lan
    const own = this.peer.probeAddress
    this.#toAgent = (receive) => clock.defer(() => receive(listener))
    const toAgent = (
      to: string,
      receive: (other: PathProbeListener, node: FailoverSimNode) => void,
    ): void => lan.send(this, to, (node) => node.#toAgent((other) => receive(other, node)))
    return {
      subnet: this.#subnet,
      open: async () => undefined,
      close: () => undefined,
      hint: (to, _, about) => toAgent(to, (other) => other.onHint(own, about)),
      tcpProbe: (to, onAnswer) =>
        lan.send(this, to, (node) => lan.send(node, own, () => clock.defer(onAnswer))),
      send: (to, path) =>
        toAgent(to, (other, node) => {
          const presence = other.onProbe(own, path)
          if (presence === undefined) return
          lan.send(node, own, () => clock.defer(() => listener.onAnswer(to, path, presence)))
        }),
    }
  }

  #address({ clock }: SimHost): FloatingIpHandle {
    const lan = this.#lan
    const set = async (isHeld: boolean): Promise<void> => {
      this.holdsAddress = isHeld
      lan.moves += 1
    }
    const ask = (): boolean =>
      lan.holders.some((one) => one !== this && lan.passes(this, one) && lan.passes(one, this))
    return {
      address: ADDRESS,
      async isAnswered(check) {
        const { requests, waitMs } = CHECKS[check]
        const isAnswered = Array.from({ length: requests }).some(ask)
        const patienceMs = requests * REQUEST_GAP_MS + waitMs
        await sleep(clock, isAnswered ? lan.latencyMs : patienceMs)
        return isAnswered
      },
      take: () => set(true),
      release: () => set(false),
      announce: () => undefined,
      report: () => undefined,
    }
  }
}
