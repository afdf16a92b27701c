import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { aborted } from '../../../base/index.ts'
import { Node } from '../../api/generated/core.ts'
import { EventRecorder } from '../../client/events.ts'
import { runProgram } from '../../../os/index.ts'
import type { NetworkWorld } from '../host/host-watch.ts'
import { parseClusterCidr, type Subnet } from '../ipv4.ts'
import { transact } from '../nft.ts'
import { syncOnDemand } from '../sync-on-demand.ts'
import { keepHostPorts } from './host-ports.ts'
import { concernsPodNetwork, prepareLinks, routeTo } from './links.ts'
import { cniConfig, POD_TABLE, podRules } from './node-config.ts'
import { peerOf, peersOf, subnetOf, subnetWarnings, type Peer } from './peers.ts'
import type { Backend } from './routes.ts'

/** The name of the CNI configuration that the agent writes. */
export const CNI_CONFIG_FILE = '10-keelson.conflist'

/** Options of {@link runPodNetwork}. */
export interface PodNetworkOptions {
  readonly nodeName: string
  readonly nodeIp: string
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

/**
 * Configures CNI for the node's subnet, and keeps routes to the other nodes' subnets. Resolves
 * when the world's signal aborts, and leaves all in place: pods keep their network without it.
 */
export async function runPodNetwork(
  world: NetworkWorld,
  options: PodNetworkOptions,
): Promise<void> {
  const cluster = parseClusterCidr(options.clusterCidr)
  const nodes = world.informers.of(Node)
  const events = new EventRecorder(world, { component: 'kubelet', host: options.nodeName })
  let configuredCidr: string | undefined
  let routed = new Set<string>()
  const mend = async (self: Peer): Promise<void> => {
    if ((await findLost([POD_TABLE])).length > 0) {
      // If this fails, the retry configures everything.
      configuredCidr = undefined
      await writeRules(self, cluster, options)
      configuredCidr = self.subnet.cidr
      world.host.reportRestored([`table ${POD_TABLE}`])
    }
    const { changed } = await prepareLinks(self, options.backend)
    world.host.reportRestored(changed.map((name) => `link ${name}`))
  }
  const requestSync = syncOnDemand(world, 'the pod network', async () => {
    const node = nodes.cache.get(options.nodeName)
    const subnet = node && subnetOf(node)
    if (subnet === undefined) return
    const self = { address: options.nodeIp, subnet }
    if (configuredCidr === subnet.cidr) await mend(self)
    else {
      await configureNode(self, cluster, options)
      configuredCidr = subnet.cidr
      options.onReady?.()
    }
    const peers = peersOf(nodes.cache.list(), self, cluster)
    const added = await routeTo(peers, options.backend)
    if (added.some((peer) => routed.has(idOf(peer)))) {
      world.host.reportRestored(['the routes to other nodes'])
    }
    routed = new Set(peers.map(idOf))
  })
  const findLost = world.host.watchTables(requestSync)
  world.host.watchLinks(concernsPodNetwork, requestSync)
  keepHostPorts(world)
  await nodes.synced
  nodes.subscribe((now, before) => {
    if (routingFacts(now) === routingFacts(before)) return
    requestSync()
    if (now?.metadata.name !== options.nodeName) return
    for (const notice of subnetWarnings(now, cluster)) events.record(now, notice)
  })
  await aborted(world.signal).catch(() => undefined)
}

function idOf({ address, subnet }: Peer): string {
  return `${address} ${subnet.cidr}`
}

function routingFacts(node: Node | undefined): string {
  return node === undefined ? '' : `${node.spec.podCIDR} ${peerOf(node)?.address}`
}

async function configureNode(
  self: Peer,
  cluster: Subnet,
  options: PodNetworkOptions,
): Promise<void> {
  const { backend, cniConfDir, hasLoopbackBalancers = false } = options
  const [{ mtu }] = await Promise.all([
    prepareLinks(self, backend),
    writeRules(self, cluster, options),
  ])
  // containerd loads the file at once, so it must never see a part of it.
  const path = join(cniConfDir, CNI_CONFIG_FILE)
  await mkdir(cniConfDir, { recursive: true })
  await writeFile(`${path}.new`, cniConfig(self.subnet, mtu, hasLoopbackBalancers))
  await rename(`${path}.new`, path)
}

async function writeRules(
  self: Peer,
  cluster: Subnet,
  { dnsAddress }: PodNetworkOptions,
): Promise<void> {
  await turnOn('ipv4/ip_forward')
  const isBridgeFiltered = await turnOn('bridge/bridge-nf-call-iptables').then(
    () => true,
    () => false,
  )
  await transact([podRules(self.subnet, cluster, isBridgeFiltered, dnsAddress)])
  if (dnsAddress === undefined) return
  // A client that keeps its socket would go on asking port 53. conntrack fails if there is none.
  const untranslated = ['-p', 'udp', '--orig-dst', dnsAddress, '--reply-port-src', '53']
  void runProgram(['conntrack', '-D', ...untranslated]).catch(() => undefined)
}

/** Turns on a setting of this network namespace. One that is on already may be read-only. */
async function turnOn(setting: string): Promise<void> {
  const path = `/proc/sys/net/${setting}`
  if ((await readFile(path, 'utf8')).trim() !== '1') await writeFile(path, '1')
}
