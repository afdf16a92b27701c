import { mkdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { aborted, assert } from '../../../base/index.ts'
import { familyOf, type Family } from '../../api/addresses.ts'
import { Node } from '../../api/generated/core.ts'
import { EventRecorder } from '../../client/events.ts'
import { runProgram } from '../../../os/index.ts'
import type { NetworkDeps } from '../host/host-watch.ts'
import { parseClusterCidrs, type Subnet } from '../subnets.ts'
import { transact } from '../nft.ts'
import { filtersBridge, turnOnForwarding } from './forwarding.ts'
import { keepHostPorts } from './host-ports.ts'
import { concernsPodNetwork, prepareLinks, routeTo, type Self } from './links.ts'
import { cniConfig, podRules, podTable } from './node-config.ts'
import { addressOf, peersOf, subnetOf, subnetWarnings, type Peer } from './peers.ts'
import type { Backend } from './routes.ts'

/** The name of the CNI configuration that the agent writes. */
export const CNI_CONFIG_FILE = '10-keelson.conflist'

/** Options of {@link runPodNetwork}. */
export interface PodNetworkOptions {
  readonly nodeName: string
  /** The node's addresses, with one of each family of `clusterCidr`. */
  readonly nodeIps: readonly string[]
  /** One range, or one of each family with a comma between them. */
  readonly clusterCidr: string
  readonly backend: Backend
  readonly cniConfDir: string
  /** Whether pods get a route to the load balancers of `keelson up`. */
  readonly hasLoopbackBalancers?: boolean | undefined
  /** Where the node serves the cluster's DNS, if it does. */
  readonly dnsAddress?: string | undefined
  /** Called when the CNI configuration for the node's subnet is in place. */
  readonly onReady?: (() => void) | undefined
}

/** The node's part of the cluster in one family. */
interface Stack {
  readonly cluster: Subnet
  readonly subnet: Subnet
}

/**
 * Configures CNI for the node's subnet, and keeps routes to the other nodes' subnets. Resolves
 * when the signal aborts, and leaves all in place: pods keep their network without it.
 */
export async function runPodNetwork(deps: NetworkDeps, options: PodNetworkOptions): Promise<void> {
  const { backend, nodeName } = options
  const clusters = parseClusterCidrs(options.clusterCidr)
  const families = clusters.map(({ family }) => family)
  const primary = clusters[0].family
  const address = ownAddress(options, primary)
  const nodes = deps.informers.of(Node)
  const events = new EventRecorder(deps, { component: 'kubelet', host: nodeName })
  let configuredCidrs: string | undefined
  let routed = new Set<string>()
  const mend = async (self: Self, stacks: readonly Stack[]): Promise<void> => {
    const lost = await findLost(stacks.map(({ subnet }) => podTable(subnet.family)))
    if (lost.length > 0) {
      // If this fails, the retry configures everything.
      configuredCidrs = undefined
      await writeRules(stacks, options)
      configuredCidrs = cidrsOf(self)
      deps.host.reportRestored(lost.map((table) => `table ${table}`))
    }
    const { changed } = await prepareLinks(self, backend)
    deps.host.reportRestored(changed.map((name) => `link ${name}`))
  }
  const peersIn = ({ cluster, subnet }: Stack): Peer[] => {
    // One tunnel carries both families.
    const via = backend === 'vxlan' ? primary : cluster.family
    return peersOf(nodes.cache.list(), { address: ownAddress(options, via), subnet }, cluster, via)
  }
  const requestSync = deps.host.syncOnDemand('the pod network', async () => {
    const node = nodes.cache.get(nodeName)
    const stacks = clusters.flatMap((cluster) => {
      const subnet = node && subnetOf(node, cluster.family)
      return subnet === undefined ? [] : { cluster, subnet }
    })
    if (stacks.length === 0) return
    const self = { address, subnets: stacks.map(({ subnet }) => subnet) }
    if (configuredCidrs === cidrsOf(self)) await mend(self, stacks)
    else {
      await configureNode(self, stacks, options)
      configuredCidrs = cidrsOf(self)
      options.onReady?.()
    }
    const peers = stacks.flatMap(peersIn)
    const added = await routeTo(peers, backend, families)
    if (added.some((peer) => routed.has(idOf(peer)))) {
      deps.host.reportRestored(['the routes to other nodes'])
    }
    routed = new Set(peers.map(idOf))
  })
  const findLost = deps.host.watchTables(requestSync)
  deps.host.watchLinks((event) => concernsPodNetwork(event, families), requestSync)
  keepHostPorts(deps, families)
  await nodes.synced
  nodes.subscribe((now, before) => {
    if (routingFacts(now, families) === routingFacts(before, families)) return
    requestSync()
    if (now?.metadata.name !== nodeName) return
    for (const notice of subnetWarnings(now, clusters)) events.record(now, notice)
  })
  await aborted(deps.signal).catch(() => undefined)
}

function ownAddress({ nodeIps }: PodNetworkOptions, family: Family): string {
  const address = nodeIps.find((ip) => familyOf(ip) === family)
  assert(address !== undefined, 'the node has an address of each family of the cluster')
  return address
}

function cidrsOf({ subnets }: Self): string {
  return subnets.map(({ cidr }) => cidr).join()
}

function idOf({ address, subnet }: Peer): string {
  return `${address} ${subnet.cidr}`
}

/** The subnets of a Node are set together, and once. */
function routingFacts(node: Node | undefined, families: readonly Family[]): string {
  if (node === undefined) return ''
  return `${node.spec.podCIDR} ${families.map((family) => addressOf(node, family)).join()}`
}

async function configureNode(
  self: Self,
  stacks: readonly Stack[],
  options: PodNetworkOptions,
): Promise<void> {
  const { backend, cniConfDir, hasLoopbackBalancers = false } = options
  const [{ mtu }] = await Promise.all([prepareLinks(self, backend), writeRules(stacks, options)])
  // containerd loads the file at once, so it must never see a part of it.
  const path = join(cniConfDir, CNI_CONFIG_FILE)
  await mkdir(cniConfDir, { recursive: true })
  await writeFile(`${path}.new`, cniConfig(self.subnets, mtu, hasLoopbackBalancers))
  await rename(`${path}.new`, path)
}

async function writeRules(
  stacks: readonly Stack[],
  { dnsAddress }: PodNetworkOptions,
): Promise<void> {
  const tables = stacks.map(async ({ cluster, subnet }) => {
    await turnOnForwarding(subnet.family)
    return podRules(subnet, cluster, await filtersBridge(subnet.family), dnsAddress)
  })
  await transact(await Promise.all(tables))
  if (dnsAddress === undefined) return
  // A client that keeps its socket would go on asking port 53. conntrack fails if there is none.
  const untranslated = ['-p', 'udp', '--orig-dst', dnsAddress, '--reply-port-src', '53']
  void runProgram(['conntrack', '-D', ...untranslated]).catch(() => undefined)
}
