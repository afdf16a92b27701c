import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { runProgram } from '../../../os/index.ts'
import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { NFT } from '../nft.ts'
import { namespaceOf, wiredSandboxes, type CniCachedSandbox } from './cni-cache.ts'
import { CNI_VERSION, NETWORK } from './node-config.ts'
import { findCniPlugins } from './plugins.ts'

/** Where portmap writes through iptables, and where it does on a host without iptables. */
const TABLES = ['nat', 'cni_hostport']

/** Runs the portmap plugin again for each pod with a hostPort when its table is deleted. */
export function keepHostPorts(deps: NodeNetworkDeps, families: readonly IpAddressFamily[]): void {
  let isLost = false
  const requestSync = deps.host.syncOnDemand('the rules for hostPorts', async () => {
    if (!isLost) return
    isLost = false
    try {
      const sandboxes = await wiredSandboxes()
      const mapped = sandboxes.filter(({ capabilityArgs }) => capabilityArgs?.portMappings?.length)
      if (mapped.length === 0 || (await usesLegacyIptables())) return
      for (const sandbox of mapped) await mapAgain(sandbox)
      deps.host.reportRestored(['the rules for hostPorts'])
    } catch (error) {
      isLost = true
      throw error
    }
  })
  // Others share `ip nat`, and may make it again at once. So its presence proves nothing.
  for (const family of families) {
    const tables = TABLES.map((name) => `${NFT[family].ip} ${name}`)
    deps.host.watchDeletions(tables, () => {
      isLost = true
      requestSync()
    })
  }
}

/** Those rules are not in nftables, so no table's absence says anything about them. */
async function usesLegacyIptables(): Promise<boolean> {
  return (await runProgram(['iptables', '--version']).catch(() => '')).includes('legacy')
}

async function mapAgain(sandbox: CniCachedSandbox): Promise<void> {
  await runPortmap('ADD', sandbox)
  // The pod may have ended meanwhile, and its rules would take the port from the next one.
  if (!existsSync(sandbox.file)) await runPortmap('DEL', sandbox)
}

async function runPortmap(command: 'ADD' | 'DEL', sandbox: CniCachedSandbox): Promise<void> {
  const dir = findCniPlugins()
  if (dir === undefined) throw new Error('the CNI plugins were not found; set CNI_PATH')
  const config = {
    cniVersion: CNI_VERSION,
    name: NETWORK,
    type: 'portmap',
    runtimeConfig: { portMappings: sandbox.capabilityArgs?.portMappings },
    prevResult: sandbox.result,
  }
  const variables = [
    `CNI_COMMAND=${command}`,
    `CNI_CONTAINERID=${sandbox.containerId}`,
    `CNI_NETNS=${namespaceOf(sandbox)}`,
    `CNI_IFNAME=${sandbox.ifName}`,
    `CNI_PATH=${dir}`,
    `PATH=${process.env['PATH']}:/usr/sbin:/sbin`,
  ]
  await runProgram(['env', ...variables, join(dir, 'portmap')], { input: JSON.stringify(config) })
}
