import { normal, warning } from '../../client/event-recorder.ts'
import { POD_NETWORK_DEGRADED } from '../../api/objects/pod-network.ts'
import { ProgramError } from '../../../os/index.ts'
import type { FindLostNftTables, NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import type { IprouteLink } from '../iproute.ts'
import { transact } from '../nft.ts'
import { CARRIERS, isSteered, PROBE_LINK, TUNNELS, type PodNetworkCarrier } from './backends.ts'
import { readRoutes, writePaths, writeRules } from './kernel-paths.ts'
import { keepLink } from './links.ts'
import { PATH_TABLE, pathRules } from './paths/path-table.ts'
import type { PodNetworkPeer, OwnNodeNetwork } from './peers.ts'
import {
  hasLost,
  pathIn,
  pathsTo,
  type KernelPathEntries,
  type PeerNodeRouteSpec,
} from './routes.ts'
import { configureWireguard, type WireguardKeys } from './wireguard.ts'
import { PeerNodeProbes } from './paths/peer-node-probes.ts'
import { PathProbeSockets } from './paths/path-probe-sockets.ts'

/** Options of {@link NodePathReconciler}. */
export interface NodePathReconcilerOptions {
  readonly keys: WireguardKeys | undefined
  readonly requestSync: () => void
  readonly onProblem: ((problem: string | undefined) => void) | undefined
}

/** Keeps the links, routes and rules that lead to a node's peers, as the probes choose them. */
export class NodePathReconciler {
  readonly #deps: NodeNetworkDeps
  readonly #options: NodePathReconcilerOptions
  readonly #probes: PeerNodeProbes
  readonly #findLost: FindLostNftTables
  /** What this agent has last put into the kernel. It tells a loss from a change of the plan. */
  readonly #links = new Set<string>()
  #paths: KernelPathEntries | undefined
  #rules: string | undefined
  #wireguardPeers: string | undefined

  constructor(deps: NodeNetworkDeps, options: NodePathReconcilerOptions) {
    this.#deps = deps
    this.#options = options
    this.#findLost = deps.host.watchTables(options.requestSync)
    this.#probes = new PeerNodeProbes(deps, {
      open: (subnet, listener) => new PathProbeSockets(subnet, listener),
      report: (nodeName, event) => deps.host.record(event, nodeName),
      onChange: options.requestSync,
      onProblem: (problem) => this.#report(problem),
    })
  }

  /** Runs every step even if one fails, so that a missing tunnel costs only the peers behind it. */
  async sync(
    self: OwnNodeNetwork,
    peers: readonly PodNetworkPeer[],
    links: readonly IprouteLink[],
  ): Promise<void> {
    const { backend, clusters } = self
    const families = clusters.map(({ family }) => family)
    const isFirst = this.#paths === undefined
    const present = isFirst && isSteered(backend) ? await readRoutes(families) : []
    const plans = this.#probes.plan(self, peers, (peer) => pathIn(present, peer))
    const open = CARRIERS.filter((one) => one === backend || peersOn(one, plans).length > 0)
    const probed = peers.some(({ answersProbes }) => answersProbes) ? open : []
    const steps = [
      () => this.#keepTable(pathRules(self, plans)),
      () => this.#keepLink(TUNNELS.vxlan.link, open.includes('vxlan'), self, links),
      () => this.#keepLink(TUNNELS.wireguard.link, open.includes('wireguard'), self, links),
      () => this.#keepWireguard(peersOn('wireguard', plans)),
      () => this.#keepRoutes(self, plans),
      () => this.#keepLink(PROBE_LINK, probed.length > 0, self, links),
      async () => {
        const steered = isSteered(backend) ? probed : []
        for (const range of clusters) {
          await writeRules(range.family, range === clusters[0] ? steered : [], range)
        }
        await this.#probes.listen(self.subnets[0], probed)
      },
    ]
    const failures: unknown[] = []
    for (const step of steps) await step().catch((error: unknown) => failures.push(error))
    this.#probes.start()
    if (failures.length > 0) throw failures[0]
  }

  async #keepTable(rules: readonly string[]): Promise<void> {
    const lost = await this.#findLost(this.#rules ? [PATH_TABLE] : [])
    if (lost.length === 0 && rules.join() === this.#rules) return
    this.#rules = undefined
    await transact([`add table ${PATH_TABLE}`, `delete table ${PATH_TABLE}`, ...rules])
    this.#rules = rules.join()
    this.#deps.host.reportRestored(lost.map((table) => `table ${table}`))
  }

  async #keepLink(
    name: string,
    isWanted: boolean,
    self: OwnNodeNetwork,
    links: readonly IprouteLink[],
  ): Promise<void> {
    const wasThere = this.#links.delete(name)
    const hasChanged = await keepLink(name, isWanted, self, links)
    if (hasChanged && name === TUNNELS.wireguard.link) this.#wireguardPeers = undefined
    if (!isWanted) return
    this.#links.add(name)
    if (hasChanged && wasThere) this.#deps.host.reportRestored([`link ${name}`])
  }

  async #keepWireguard(peers: readonly PodNetworkPeer[]): Promise<void> {
    const { keys } = this.#options
    const facts = peers.map((peer) => [peer.offer?.key, peer.address, peer.probeAddress]).join()
    if (!this.#links.has(TUNNELS.wireguard.link) || facts === this.#wireguardPeers) return
    if (keys === undefined) throw new ProgramError('wg was not installed when the agent started')
    await configureWireguard(keys, peers, this.#deps.clock.wallTime())
    this.#wireguardPeers = facts
  }

  async #keepRoutes(self: OwnNodeNetwork, plans: readonly PeerNodeRouteSpec[]): Promise<void> {
    const wanted = pathsTo(self, plans)
    const families = self.clusters.map(({ family }) => family)
    const present = await writePaths(wanted, families, this.#links.has(TUNNELS.vxlan.link))
    if (this.#paths !== undefined && hasLost(this.#paths, present, wanted)) {
      this.#deps.host.reportRestored(['the routes to other nodes'])
    }
    this.#paths = wanted
  }

  #report(problem: string | undefined): void {
    const { host, log } = this.#deps
    this.#options.onProblem?.(problem)
    if (problem === undefined) {
      return host.record(
        normal('PodNetworkRecovered', 'The paths to the pods of all Ready nodes work again'),
      )
    }
    log.warn('the pod network is degraded', { problem })
    host.record(warning(POD_NETWORK_DEGRADED, problem))
  }
}

function peersOn(
  carrier: PodNetworkCarrier,
  plans: readonly PeerNodeRouteSpec[],
): readonly PodNetworkPeer[] {
  return plans.flatMap(({ peer, open }) => (open.includes(carrier) ? peer : []))
}
