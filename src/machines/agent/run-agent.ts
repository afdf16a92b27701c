import { aborted } from '../../base/index.ts'
import { thawLeftPods } from '../../kube/addons/local-volumes/built-in.ts'
import { familyOf } from '../../base/net/addresses.ts'
import type { KubeComponentDeps } from '../../kube/client/cache/informers.ts'
import { loadKubeconfig } from '../../kube/client/kubeconfig/index.ts'
import { keepDnsAddress, runClusterDns } from '../../kube/network/dns/cluster-dns.ts'
import {
  withHostWatch,
  type NodeNetworkDeps,
} from '../../kube/network/host/host-network-drift-monitor.ts'
import {
  keepLoopbackBalancers,
  LOOPBACK_SYSCTLS,
  prepareLoopbackBalancers,
} from '../../kube/network/pod-network/loopback-balancers.ts'
import { DNS_LISTEN_PORT } from '../../kube/network/pod-network/node-config.ts'
import { runPodNetwork } from '../../kube/network/pod-network/pod-network.ts'
import { mappedPortsOf } from '../../kube/network/proxy/free-host-ports.ts'
import { runServiceProxy } from '../../kube/network/proxy/service-proxy.ts'
import { parseResolvConf } from '../../kube/node/config/resolver.ts'
import { textOf } from '../../kube/node/upkeep/machine.ts'
import { adjustOomScore } from '../../os/index.ts'
import { nodeNameServersOf, RESOLVED_SERVERS_FILE } from '../../kube/network/dns/node-servers.ts'
import { loopbackNamesOf } from '../../kube/network/dns/own-names.ts'
import { loadBridgeFilter, NODE_OOM_SCORE, raiseConntrack } from './kernel.ts'
import { keepHostLinks } from '../like-k3s/host-links.ts'
import { likenessOf } from '../../kube/control-plane/like-k3s/index.ts'
import { isKubeletDir } from '../../kube/node/volumes/paths.ts'
import { Supervisor, task } from '../../os/supervisor/supervisor.ts'
import { tuneEngineForSize } from '../../os/supervisor/tune-engine.ts'
import { failoverDeps } from './api-servers.ts'
import type { AgentSettings, NodeSettings } from '../../kube/settings/node.ts'
import { nodeAddresses, nodeDnsAddress, podFamilies } from './addresses.ts'
import { checkedFlags } from './checked-flags.ts'
import { releaseStaleAddresses } from '../../kube/network/pod-network/stale-addresses.ts'
import { assertRoot, defaultAddress, defaultName, prepareMachine, servingKeys } from './host.ts'
import { ContainerdNodeAgent, type ResolvedAgentSettings } from './real-node.ts'
import { ownPorts } from '../layout/ports.ts'
import { serveLoopbackPorts } from '../../kube/network/proxy/loopback-ports.ts'
import { LanLoadBalancers } from '../../kube/network/failover/lan-load-balancers.ts'
import { finishStart, noteBoot } from '../../kube/network/failover/presence.ts'
import { rememberSilentPeers } from '../../kube/network/failover/silent-peers.ts'
import { dismissStandIn } from '../../kube/network/dns/stand-in.ts'
import { leaveDnsStandIn } from './dns-stand-in.ts'

/** Longhorn's installer looks for a program `kubelet`, and then uses the kubelet's usual folder. */
const KUBELET_TITLE = 'keelson/kubelet'

/** `keelson agent`: runs a node with the credentials of a kubeconfig, until SIGINT or SIGTERM. */
export async function runAgent(given: AgentSettings): Promise<void> {
  const flags = checkedFlags(given)
  const { kubeconfig: file, context } = flags
  const access = await loadKubeconfig({ file, context, env: process.env })
  assertRoot()
  adjustOomScore(NODE_OOM_SCORE)
  const setup: ResolvedAgentSettings = {
    flags,
    access,
    name: flags.name ?? defaultName(),
    ip: flags.nodeIp?.[0] ?? defaultAddress(),
    tls: await servingKeys(flags, access),
  }
  await prepareMachine(flags)
  await runNode(failoverDeps(access, flags.rootDir), setup)
}

/** Runs a node until the signal aborts. Its containers, routes and rules stay in place. */
export async function runNode(
  deps: KubeComponentDeps,
  setup: ResolvedAgentSettings,
): Promise<void> {
  tuneEngineForSize()
  deps.log.info('starting the agent', { node: setup.name, ip: setup.ip })
  try {
    const watched = withHostWatch(deps, setup.name, setup.flags.rootDir)
    await runComponents(watched, setup)
  } catch (error) {
    if (!deps.signal.aborted) throw error
  } finally {
    // Calls of the runtime, such as a pull or a long grace period, would keep the process alive.
    deps.clock.after(0, () => process.exit())
  }
}

/** Rejects when a component fails, or when the signal has aborted and all have stopped. */
async function runComponents(deps: NodeNetworkDeps, setup: ResolvedAgentSettings): Promise<void> {
  const supervisor = new Supervisor(deps.log)
  const failed = Promise.withResolvers<never>()
  const onFailure = (error: Error): void => failed.reject(error)
  try {
    const started = startComponents(supervisor, deps, setup, onFailure)
    await Promise.all([started, failed.promise, aborted(deps.signal)])
  } finally {
    // An agent that fails hands nothing over, so that its successor starts at once.
    if (deps.signal.aborted) await supervisor.stop()
  }
}

/**
 * All components hear the signal of the process, as the informers that they share do. So the DNS
 * and the volumes hand over at the same time, which a machine's deadline for the stop needs.
 */
async function startComponents(
  supervisor: Supervisor,
  deps: NodeNetworkDeps,
  setup: ResolvedAgentSettings,
  onFailure: (error: Error) => void,
): Promise<void> {
  // The work of these stays in the kernel or the runtime, so a stop does not wait for them.
  const keep = (name: string, run: () => Promise<void>): Promise<void> =>
    supervisor.start({ name, start: () => void run().catch(onFailure) })
  const { flags, name: nodeName } = setup
  const nodeIps = nodeAddresses(setup.ip, flags)
  const ipv4 = nodeIps.find((ip) => familyOf(ip) === 'IPv4')
  const { clusterCidr, cniConfDir, podNetwork: backend } = flags
  const likeness = likenessOf(flags.like)
  if (likeness !== undefined) {
    keepHostLinks(deps, likeness, flags)
    if (likeness.loadsBridgeFilter && !setup.sharesHost) await loadBridgeFilter(deps.log)
    if (isKubeletDir(flags.rootDir)) process.title = KUBELET_TITLE
  }
  await thawLeftPods(deps.clock, flags.rootDir)
  if (backend !== 'none') await releaseStaleAddresses()
  if (flags.serviceProxy && backend !== 'none') {
    await noteBoot(deps)
    rememberSilentPeers(deps.peerHealth, flags.rootDir)
  }
  const hasLoopbackBalancers =
    flags.loopbackLoadBalancers &&
    backend !== 'none' &&
    ipv4 !== undefined &&
    podFamilies(flags).includes('IPv4') &&
    (await prepareLoopbackBalancers(ipv4, deps.log))
  if (hasLoopbackBalancers) keepLoopbackBalancers(deps, ipv4)
  const dnsAddress = flags.dns ? nodeDnsAddress(flags) : undefined
  if (dnsAddress !== undefined) keepDnsAddress(deps, dnsAddress)
  const dnsPort = backend === 'none' ? 53 : DNS_LISTEN_PORT
  const dns = dnsAddress === undefined ? undefined : { address: dnsAddress, port: dnsPort }
  const node = new ContainerdNodeAgent(
    deps,
    { ...setup, ips: nodeIps },
    hasLoopbackBalancers ? LOOPBACK_SYSCTLS : undefined,
  )
  const network = {
    nodeName,
    nodeIps,
    clusterCidr,
    cniConfDir,
    stateDir: flags.rootDir,
    serviceCidr: flags.serviceProxy ? setup.serviceCidr : undefined,
    onReady: () => node.onNetwork(),
    onBridgeDeleted: () => node.onBridgeDeleted(),
    onProblem: (problem: string | undefined) => node.onPaths(problem),
  }
  const reservedPorts = flags.nodeLoadBalancers ? ownPorts(flags) : undefined
  if (dns !== undefined) {
    await supervisor.start(
      task('the DNS', () => serveDns(deps, flags, { ...dns, nodeIps }, node), onFailure),
    )
  }
  await supervisor.start({
    name: 'the volume transfers',
    start: () => node.transfers,
    stop: (transfers) => transfers.stop(),
  })
  await keep('the pods', () => node.run())
  if (backend !== 'none') {
    await keep('the pod network', () =>
      runPodNetwork(deps, { ...network, backend, hasLoopbackBalancers, dnsAddress }),
    )
  }
  if (!flags.serviceProxy) return
  const proxied = Promise.withResolvers<void>()
  await keep('the service proxy', () => {
    serveLoopbackPorts(deps, setup.ip)
    return runServiceProxy(deps, {
      nodeName,
      clusterCidr,
      dns,
      metricsAddress: setup.ip,
      reservedPorts,
      servesEveryAddress: likeness !== undefined,
      podPorts: () => node.pods?.pods().flatMap(mappedPortsOf) ?? [],
      onSynced: () => proxied.resolve(),
    })
  })
  // The node attracts traffic only when it has the rules for it.
  await proxied.promise
  // The rules have made the kernel load the table's module.
  if (!setup.sharesHost) await raiseConntrack(flags.rootDir, deps.log)
  if (ipv4 !== undefined) {
    await keep('the load balancers', async () => new LanLoadBalancers(deps, ipv4).start())
  }
  await finishStart(deps, () => node.pods?.readyAddresses() ?? [])
}

/** Resolves when the signal has aborted, and the pods need this process no more. */
function serveDns(
  deps: NodeNetworkDeps,
  flags: NodeSettings,
  {
    nodeIps,
    ...place
  }: { readonly address: string; readonly port: number; readonly nodeIps: readonly string[] },
  node: ContainerdNodeAgent,
): Promise<void> {
  const serversIn = (file: string): string[] => parseResolvConf(textOf(file)).servers
  const nameServers = serversIn(flags.resolvConf)
  const hostsFile = textOf('/etc/hosts')
  const names = loopbackNamesOf({ hostname: defaultName(), hostsFile, nameServers })
  return runClusterDns(deps, {
    ...place,
    domain: flags.clusterDomain,
    namesNodes: likenessOf(flags.like) !== undefined,
    machine: { names, ips: nodeIps },
    readNodeServers: () =>
      nodeNameServersOf(serversIn(flags.resolvConf), serversIn(RESOLVED_SERVERS_FILE)),
    onComplete: deps.host.syncOnDemand('the rules of the DNS', () => dismissStandIn(deps.clock)),
    onLookup: (client, name, isFound) => node.evidence.lookups.add(client, name, isFound),
    handOver: async (copy) => {
      if (deps.peerHealth.presence === 'leaving' || node.pods?.pods().length === 0) return
      await leaveDnsStandIn(copy, deps.log)
    },
  })
}
