import {
  NodeFailureDetector,
  type FailureDetectorHooks,
} from '../../failover/node-failure-detector.ts'
import type { NodeNetworkDeps } from '../../host/host-network-drift-monitor.ts'
import type { Subnet } from '../../subnets.ts'
import type { PodNetworkCarrier } from '../backends.ts'
import type { PodNetworkPeer, OwnNodeNetwork } from '../peers.ts'
import type { PeerNodeRouteSpec } from '../routes.ts'
import type { PodNetworkPath } from './choice.ts'
import type { PathProbeListener, PathProbeSockets } from './path-probe-sockets.ts'
import { PathProber, type FindPodNetworkPath, type PathProberHooks } from './path-prober.ts'

/** A node's sockets, or the simulator's model of them. */
export type PathProbeTransport = Pick<PathProbeSockets, keyof PathProbeSockets>

type PeerNodeProbeDeps = Pick<NodeNetworkDeps, 'clock' | 'log' | 'signal' | 'peerHealth'>

/** How {@link PeerNodeProbes} act on their node. */
export interface PeerNodeProbeHooks
  extends Omit<PathProberHooks, 'send' | 'hasFallenSilent'>, Pick<FailureDetectorHooks, 'report'> {
  readonly open: (subnet: Subnet, listener: PathProbeListener) => PathProbeTransport
}

/** A node's probes. The prober judges paths by them, and the detector judges peers. */
export class PeerNodeProbes {
  readonly #deps: PeerNodeProbeDeps
  readonly #open: PeerNodeProbeHooks['open']
  readonly #prober: PathProber
  readonly #detector: NodeFailureDetector
  #sockets: PathProbeTransport | undefined
  /** The path to each peer that answers probes, by their address. */
  #paths = new Map<string, PodNetworkPath>()

  constructor(deps: PeerNodeProbeDeps, { open, report, ...hooks }: PeerNodeProbeHooks) {
    const { peerHealth, signal } = deps
    this.#deps = deps
    this.#open = open
    this.#prober = new PathProber(deps, {
      ...hooks,
      hasFallenSilent: ({ name }) => peerHealth.of(name) === 'silent',
      send: (to, path) => {
        this.#sockets?.send(to, path)
        if (this.#sockets) this.#detector.onProbe(to)
      },
    })
    this.#detector = new NodeFailureDetector(deps, peerHealth, {
      probe: (to) => {
        const path = this.#paths.get(to)
        if (path) this.#sockets?.send(to, path)
      },
      tcpProbe: (to, onAnswer) => this.#sockets?.tcpProbe(to, onAnswer),
      hint: (about) => this.#hint(about),
      report,
    })
    peerHealth.subscribe((name) => {
      if (name === peerHealth.ownName) this.#hint(this.#address)
    })
    signal.addEventListener('abort', () => this.#sockets?.close(), { once: true })
  }

  /** Takes the current peers, and returns what the kernel needs for each. */
  plan(
    self: OwnNodeNetwork,
    peers: readonly PodNetworkPeer[],
    findPath: FindPodNetworkPath,
  ): PeerNodeRouteSpec[] {
    const plans = this.#prober.plan(self, peers, findPath)
    const probed = plans.filter(({ peer }) => peer.answersProbes)
    this.#paths = new Map(probed.map(({ peer, path }) => [peer.probeAddress, path]))
    this.#detector.setPeers(probed.map(({ peer }) => peer))
    return plans
  }

  /** The host must have the subnet's first address. */
  async listen(subnet: Subnet, carriers: readonly PodNetworkCarrier[]): Promise<void> {
    if (carriers.length === 0 || this.#deps.signal.aborted) return
    const isNew = this.#sockets?.subnet.cidr !== subnet.cidr
    if (isNew) {
      this.#sockets?.close()
      this.#sockets = this.#open(subnet, this.#listener())
    }
    for (const carrier of carriers) await this.#sockets?.open(carrier)
    if (isNew) this.#hint(this.#address)
  }

  /** Call it when the kernel has a plan. */
  start(): void {
    this.#prober.start()
  }

  get #address(): string {
    return this.#sockets?.subnet.firstAddress ?? ''
  }

  #hint(about: string): void {
    for (const [to, { carrier }] of this.#paths) this.#sockets?.hint(to, carrier, about)
  }

  #listener(): PathProbeListener {
    return {
      onProbe: (from, path) =>
        this.#prober.receive(from, path, false) ? this.#deps.peerHealth.presence : undefined,
      onAnswer: (from, path, presence) => {
        this.#prober.receive(from, path, true)
        this.#detector.onAnswer(from, presence)
      },
      onHint: (from, about) => {
        if (this.#paths.has(from)) this.#detector.onHint(about)
      },
    }
  }
}
