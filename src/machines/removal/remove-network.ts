// Removes what a node's agent and its CNI plugins have left in the host's network.
import { existsSync } from 'node:fs'
import { rm, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { ADDRESS_BITS, familyOf } from '../../base/net/addresses.ts'
import { heldAddresses, releaseAddress } from '../../kube/network/host/lan-address.ts'
import { hasAddress, listLinks } from '../../kube/network/iproute.ts'
import { listTables, transact } from '../../kube/network/nft.ts'
import { CNI_CONFIG_FILE } from '../../kube/network/pod-network/pod-network.ts'
import { BRIDGE } from '../../kube/network/pod-network/node-config.ts'
import { ROUTE_PROTOCOL } from '../../kube/network/pod-network/routes.ts'
import { findProgram, realClock, runProgram } from '../../os/index.ts'
import { nodeDnsAddress, podFamilies } from '../agent/addresses.ts'
import type { MachineNodeRecord } from '../layout/machine-dir.ts'
import { OWN_LINKS } from '../../kube/network/pod-network/backends.ts'
import { writeRules } from '../../kube/network/pod-network/kernel-paths.ts'
import { dismissStandIn } from '../../kube/network/dns/stand-in.ts'

/** The IPAM plugin's record of the network `keelson`, and its parents. */
const CNI_STATE = [
  '/var/lib/cni/networks/keelson',
  '/var/lib/cni/networks',
  '/var/lib/cni/results',
  '/var/lib/cni',
] as const

/** IP forwarding stays on, since another program may rely on it by now. */
export async function removeNetwork(node: MachineNodeRecord): Promise<void> {
  const { cniConfDir } = node
  const clusterDns = nodeDnsAddress(node)
  const hasIpv6 = podFamilies(node).includes('IPv6')
  // It fails only if the stand-in has just ended by itself.
  await dismissStandIn(realClock, 0).catch(() => undefined)
  const tables = (await listTables()).filter((table) => table.includes(' keelson-'))
  await transact(tables.map((table) => `delete table ${table}`))
  await removeHostPortChains('iptables')
  if (hasIpv6) await removeHostPortChains('ip6tables')
  for (const { address, link } of await heldAddresses()) await releaseAddress(address, link)
  const links = await listLinks()
  // With a network add-on, a bridge of that name is the add-on's.
  const own = existsSync(join(cniConfDir, CNI_CONFIG_FILE)) ? [BRIDGE, ...OWN_LINKS] : OWN_LINKS
  for (const { ifname } of links) if (own.includes(ifname)) await ip('link', 'delete', ifname)
  await ip('-4', 'route', 'flush', 'table', 'all', 'proto', ROUTE_PROTOCOL)
  if (hasIpv6) await ip('-6', 'route', 'flush', 'table', 'all', 'proto', ROUTE_PROTOCOL)
  for (const family of podFamilies(node)) await writeRules(family, [], undefined)
  const hasDns = links.some((link) => link.ifname === 'lo' && hasAddress(link, clusterDns))
  const dns = `${clusterDns}/${ADDRESS_BITS[familyOf(clusterDns)]}`
  if (hasDns) await ip('address', 'delete', dns, 'dev', 'lo')
  await rm(CNI_STATE[0], { recursive: true, force: true })
  for (const dir of CNI_STATE) await rmdir(dir).catch(() => undefined)
}

/** The portmap plugin leaves its shared chains behind. Another runtime may still use them. */
async function removeHostPortChains(iptables: 'iptables' | 'ip6tables'): Promise<void> {
  if (findProgram(iptables) === undefined) return
  const rules = (await runProgram([iptables, '-t', 'nat', '-S']).catch(() => '')).split('\n')
  if (rules.some((rule) => rule.startsWith('-A CNI-HOSTPORT-DNAT '))) return
  const chains = rules.flatMap((rule) => /^-N (CNI-HOSTPORT-\S+)$/.exec(rule)?.[1] ?? [])
  if (chains.length === 0) return
  const jumps = rules.filter((rule) => / -j CNI-HOSTPORT-/.test(rule))
  const lines = [
    '*nat',
    ...jumps.map((rule) => rule.replace(/^-A/, '-D')),
    ...chains.flatMap((chain) => [`-F ${chain}`, `-X ${chain}`]),
    'COMMIT\n',
  ]
  await runProgram([`${iptables}-restore`, '--noflush'], { input: lines.join('\n') })
}

function ip(...args: readonly string[]): Promise<string> {
  return runProgram(['ip', ...args])
}
