import { mkdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { aborted, assert } from '../../../base/index.ts'
import { familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { Node } from '../../api/generated/core.ts'
import { gatewayIn } from '../../api/objects/cluster-dns.ts'
import { EventRecorder } from '../../client/event-recorder.ts'
import { runProgram } from '../../../os/index.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { parseClusterCidrs, type Subnet } from '../subnets.ts'
import { transact } from '../nft.ts'
import { filtersBridge, turnOnForwarding } from './forwarding.ts'
import { keepHostPorts } from './host-ports.ts'
import { isReady } from '../../api/objects/pods.ts'
import { listLinks, runBatch } from '../iproute.ts'
import type { PodNetworkBackend } from './backends.ts'
import { wiredSandboxes } from './cni-cache.ts'
import { hasDefaultRoute } from './kernel-paths.ts'
import { bridgeCommands, concernsPodNetwork, deletesBridge, podMtu, uplinkFacts } from './links.ts'
import { BRIDGE, cniConfig, podRules, podTable } from './node-config.ts'
import { NodePathReconciler } from './node-path-reconciler.ts'
import { OFFER, type PodNetworkAdvertisement } from './paths/offer.ts'
import { addressOf, peersOf, subnetOf, subnetWarnings, type OwnNodeNetwork } from './peers.ts'
import { openKeys } from './wireguard.ts'
import { nodeAnnotator } from '../host/node-annotator.ts'

/** The name of the CNI configuration that the agent writes. */
export const CNI_CONFIG_FILE = '10-keelson.conflist'

/** After the bridge, k3s-killall.sh deletes the addresses' records and the rules of any new pod. */
const CLEAN_UP_MS = 5000

/** Options of {@link runPodNetwork}. */
export interface PodNetworkOptions {
  readonly nodeName: string
  /** The node's addresses, with one of each family of `clusterCidr`. */
  readonly nodeIps: readonly string[]
  /** One range, or one of each family with a comma between them. */
  readonly clusterCidr: string
  readonly backend: PodNetworkBackend
  readonly cniConfDir: string
  /** A directory that outlives the agent. */
  readonly stateDir: string
  /** The ranges of Services, in the form of `clusterCidr`, if they are known. */
  readonly serviceCidr?: string | undefined
  /** Whether pods get a route to the load balancers of `keelson up`. */
  readonly hasLoopbackBalancers?: boolean | undefined
  /** Where the node serves the cluster's DNS, if it does. */
  readonly dnsAddress?: string | undefined
  /** Called when the CNI configuration for the node's subnet is in place. */
  readonly onReady?: (() => void) | undefined
  /** Called when the bridge was deleted, perhaps together with the pods' own links. */
  readonly onBridgeDeleted?: (() => void) | undefined
  /** Gets the words for the paths that fail, and nothing once none does. */
  readonly onProblem?: ((problem: string | undefined) => void) | undefined
}

/**
 * Configures CNI for the node's subnet, and keeps routes to the other nodes' subnets. Resolves
 * when the signal aborts, and leaves all in place: pods keep their network without it.
 */
export async function runPodNetwork(
  deps: NodeNetworkDeps,
  options: PodNetworkOptions,
): Promise<void> {
  const { backend, nodeName } = options
  const clusters = parseClusterCidrs(options.clusterCidr)
  const families = clusters.map(({ family }) => family)
  const address = ownAddress(options, clusters[0].family)
  const nodes = deps.informers.of(Node)
  const events = new EventRecorder(deps, { component: 'kubelet', host: nodeName })
  const keys = await openKeys(options.stateDir)
  const publish = nodeAnnotator(deps, nodeName, OFFER)
  let configuredCidrs: string | undefined
  const configure = async (self: OwnNodeNetwork): Promise<void> => {
    const lost = await findLost(self.subnets.map(({ family }) => podTable(family)))
    const isNew = configuredCidrs !== cidrsOf(self)
    if (!isNew && lost.length === 0) return
    // If this fails, the retry configures everything.
    configuredCidrs = undefined
    await writeRules(self, options)
    if (isNew) await writeCniConfig(self, options)
    configuredCidrs = cidrsOf(self)
    if (isNew) options.onReady?.()
    else deps.host.reportRestored(lost.map((table) => `table ${table}`))
  }
  const requestSync = deps.host.syncOnDemand('the pod network', async () => {
    const node = nodes.cache.get(nodeName)
    const [first, ...others] = families.flatMap((family) => (node && subnetOf(node, family)) ?? [])
    if (first === undefined) return
    // In the other order, a pod that is wired between the two reads would look unplugged.
    const sandboxes = await wiredSandboxes()
    const [links, unrouted] = await Promise.all([listLinks(), unroutedServices(options)])
    const subnets = [first, ...others] as const
    const own = { address, backend, key: keys?.publicKey, clusters, subnets, unrouted }
    const self = { ...own, ...uplinkFacts(address, links) }
    const repairs = bridgeCommands(self, links, sandboxes, podMtu(self))
    await runBatch(['ip'], repairs)
    if (repairs.length > 0 && configuredCidrs) deps.host.reportRestored([`link ${BRIDGE}`])
    await configure(self)
    const by = node?.status.nodeInfo?.kubeletVersion
    publish(
      JSON.stringify({
        backend,
        mtu: self.mtu,
        key: self.key,
        by,
      } satisfies PodNetworkAdvertisement),
    )
    await paths.sync(self, peersOf(nodes.cache.list(), self), links)
  })
  const paths = new NodePathReconciler(deps, { keys, requestSync, onProblem: options.onProblem })
  const findLost = deps.host.watchTables(requestSync)
  deps.host.watchLinks((event) => concernsPodNetwork(event, families), requestSync)
  deps.host.watchLinks(deletesBridge, () => {
    deps.clock.after(CLEAN_UP_MS, () => options.onBridgeDeleted?.())
  })
  keepHostPorts(deps, families)
  await nodes.synced
  nodes.subscribe((now, before) => {
    if (routingFacts(now, families) === routingFacts(before, families)) return
    requestSync()
    if (now?.metadata.name !== nodeName || now.spec.podCIDR === before?.spec.podCIDR) return
    for (const notice of subnetWarnings(now, clusters)) events.record(now, notice)
  })
  await aborted(deps.signal).catch(() => undefined)
}

function ownAddress({ nodeIps }: PodNetworkOptions, family: IpAddressFamily): string {
  const address = nodeIps.find((ip) => familyOf(ip) === family)
  assert(address !== undefined, 'the node has an address of each family of the cluster')
  return address
}

function cidrsOf({ subnets }: OwnNodeNetwork): string {
  return subnets.map(({ cidr }) => cidr).join()
}

async function unroutedServices({ serviceCidr }: PodNetworkOptions): Promise<Subnet[]> {
  const ranges = serviceCidr === undefined ? [] : parseClusterCidrs(serviceCidr)
  const areRouted = await Promise.all(ranges.map(({ family }) => hasDefaultRoute(family)))
  return ranges.filter((_, at) => !areRouted[at])
}

/** The subnets of a Node are set together, and once. */
function routingFacts(node: Node | undefined, families: readonly IpAddressFamily[]): string {
  if (node === undefined) return ''
  const { metadata, spec, status } = node
  const addresses = families.map((family) => addressOf(node, family))
  const agent = [metadata.annotations?.[OFFER], status.nodeInfo?.kubeletVersion, isReady(node)]
  return [spec.podCIDR, ...addresses, ...agent].join()
}

async function writeCniConfig(self: OwnNodeNetwork, options: PodNetworkOptions): Promise<void> {
  const { cniConfDir, hasLoopbackBalancers = false } = options
  // containerd loads the file at once, so it must never see a part of it, even after a power cut.
  const path = join(cniConfDir, CNI_CONFIG_FILE)
  await mkdir(cniConfDir, { recursive: true })
  const text = cniConfig(self.subnets, podMtu(self), hasLoopbackBalancers)
  await writeFile(`${path}.new`, text, { flush: true })
  await rename(`${path}.new`, path)
}

async function writeRules(
  { clusters, subnets }: OwnNodeNetwork,
  { dnsAddress }: PodNetworkOptions,
): Promise<void> {
  const tables = subnets.map(async (subnet) => {
    const cluster = clusters.find(({ family }) => family === subnet.family) ?? clusters[0]
    await turnOnForwarding(subnet.family)
    return podRules(subnet, cluster, await filtersBridge(subnet.family), dnsAddress)
  })
  await transact(await Promise.all(tables))
  if (dnsAddress === undefined) return
  // A client that keeps its socket would go on asking port 53. conntrack fails if there is none.
  for (const asked of [dnsAddress, ...subnets.flatMap(({ cidr }) => gatewayIn(cidr) ?? [])]) {
    const untranslated = ['-p', 'udp', '--orig-dst', asked, '--reply-port-src', '53']
    void runProgram(['conntrack', '-D', ...untranslated]).catch(() => undefined)
  }
}
