import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { InvalidArgumentError } from 'commander'
import { aborted } from '../../base/index.ts'
import type { KubeWorld } from '../../kube/client/cache/informers.ts'
import { runClusterDns } from '../../kube/network/dns/cluster-dns.ts'
import { runPodNetwork } from '../../kube/network/pod-network/pod-network.ts'
import { runServiceProxy } from '../../kube/network/proxy/service-proxy.ts'
import { parseResolvConf } from '../../kube/node/config/resolver.ts'
import { textOf } from '../../kube/node/upkeep/machine.ts'
import { objectLog, openKubeconfig } from '../control-plane/remote-world.ts'
import { tuneEngineForAgent } from '../tune-engine.ts'
import { NODE_DNS_IP, type AgentFlags } from './flags.ts'
import { assertNoOtherNetwork, claimRootDir, defaultAddress, servingKeys } from './host.ts'
import { RealNode, type NodeSetup } from './real-node.ts'

/** Runs a node until SIGINT or SIGTERM. Its containers, routes and rules stay in place. */
export async function runAgent(given: AgentFlags): Promise<void> {
  tuneEngineForAgent()
  if (given.imageGcLowThreshold > given.imageGcHighThreshold) {
    throw new InvalidArgumentError('--image-gc-low-threshold is above --image-gc-high-threshold')
  }
  const flags = { ...given, rootDir: resolve(given.rootDir), podLogsDir: resolve(given.podLogsDir) }
  const { world, access } = await openKubeconfig(flags, 'kubelet', objectLog())
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    throw new Error('the agent must run as root on Linux; keelson up runs nodes without root')
  }
  const setup: NodeSetup = {
    flags,
    name: flags.name ?? hostname().toLowerCase(),
    ip: flags.nodeIp ?? defaultAddress(),
    tls: await servingKeys(flags, access),
  }
  await claimRootDir(flags.rootDir)
  if (flags.podNetwork !== 'none') await assertNoOtherNetwork(flags.cniConfDir)
  world.log.info('starting the agent', { node: setup.name, ip: setup.ip, server: access.url })
  try {
    await Promise.race([runParts(world, setup), aborted(world.signal)])
  } catch (error) {
    if (!world.signal.aborted) throw error
  } finally {
    // Calls of the runtime, such as a pull or a long grace period, would keep the process alive.
    world.clock.after(0, () => process.exit())
  }
}

async function runParts(world: KubeWorld, setup: NodeSetup): Promise<void> {
  const { flags, name: nodeName, ip: nodeIp } = setup
  const { clusterCidr, cniConfDir, podNetwork: backend } = flags
  const node = new RealNode(world, setup)
  const network = { nodeName, nodeIp, clusterCidr, cniConfDir, onReady: () => node.onNetwork() }
  await Promise.all([
    node.run(),
    backend !== 'none' && runPodNetwork(world, { ...network, backend }),
    flags.serviceProxy && runServiceProxy(world, { nodeName, clusterCidr }),
    flags.dns &&
      runClusterDns(world, {
        address: flags.clusterDns ?? NODE_DNS_IP,
        domain: flags.clusterDomain,
        upstreams: parseResolvConf(textOf(flags.resolvConf)).servers,
      }),
  ])
}
