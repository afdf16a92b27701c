// Removes the links, routes and rules of flannel, kube-proxy and k3s's network policies.
import { familyOf } from '../../base/net/addresses.ts'
import { listLinks, query } from '../../kube/network/iproute.ts'
import { listTables, transact } from '../../kube/network/nft.ts'
import { contains, parseClusterCidrs, parseSubnet } from '../../kube/network/subnets.ts'
import { findProgram, runProgram } from '../../os/index.ts'
import { hostNetworks, type HostSubnetInUse } from '../layout/ranges.ts'
import type { TakeoverDistribution } from './objects/origin.ts'
import { CLUSTER_LINK } from './listeners.ts'

/** Keelson's own, since the old network's configuration stays in the usual one for the way back. */
export const CNI_CONF_DIR = '/etc/keelson/cni'

const TABLE = / (kube-proxy|flannel-ipv[46])$/
/** k3s's pods end without their runtime, so the rules of their host ports stay too. */
const CHAINS = { k3s: /^(KUBE-|FLANNEL-|CNI-(HOSTPORT|DN|SN)-)/, kubeadm: /^(KUBE-|FLANNEL-)/ }
/** These programs also put rules into the built-in chains, each with such a comment. */
const COMMENT = /--comment "?(flanneld|kube-router|KUBE-ROUTER|kubernetes |rule to explicitly)/
/** A host may have the rules in either backend, whichever its own `iptables` uses. */
const IPTABLES = ['iptables', 'ip6tables'].flatMap((name) => [
  `${name}-nft`,
  `${name}-legacy`,
  name,
])

/** `pods` is the range of all pods. */
export async function removeOldNetwork(pods: string, from: TakeoverDistribution): Promise<void> {
  for (const { ifname } of await listLinks()) {
    if (CLUSTER_LINK.test(ifname)) await runProgram(['ip', 'link', 'delete', ifname])
  }
  for (const range of parseClusterCidrs(pods)) {
    const family = familyOf(range.cidr) === 'IPv4' ? '-4' : '-6'
    for (const { dst } of await query<{ dst: string }>('ip', family, 'route', 'show')) {
      const subnet = parseSubnet(dst)
      if (subnet && contains(range, subnet))
        await runProgram(['ip', family, 'route', 'delete', dst])
    }
  }
  const tables = (await listTables()).filter((table) => TABLE.test(table))
  await transact(tables.map((table) => `delete table ${table}`))
  for (const program of IPTABLES.filter((name) => findProgram(`${name}-save`))) {
    // It fails on a kernel without that backend.
    const input = removalOf(await runProgram([`${program}-save`]).catch(() => ''), from)
    if (input !== '') await runProgram([`${program}-restore`, '--noflush'], { input })
  }
}

/** The input of `iptables-restore --noflush` that takes the old rules out of a saved rule set. */
export function removalOf(saved: string, from: TakeoverDistribution): string {
  const old = CHAINS[from]
  const tables = saved.split(/^(?=\*)/m).flatMap((table) => {
    const [name = '', ...lines] = table.split('\n')
    const chains = lines
      .flatMap((line) => /^:(\S+)/.exec(line)?.[1] ?? [])
      .filter((one) => old.test(one))
    const rules = lines.filter((line) => {
      const [, chain] = /^-A (\S+)/.exec(line) ?? []
      const [, target = ''] = / -[jg] (\S+)/.exec(line.replaceAll(/"(?:[^"\\]|\\.)*"/g, '')) ?? []
      return chain !== undefined && !old.test(chain) && (old.test(target) || COMMENT.test(line))
    })
    if (chains.length + rules.length === 0) return []
    return [
      name,
      ...rules.map((rule) => rule.replace(/^-A/, '-D')),
      ...chains.map((chain) => `-F ${chain}`),
      ...chains.map((chain) => `-X ${chain}`),
      'COMMIT',
    ]
  })
  return tables.map((line) => `${line}\n`).join('')
}

/** What the host will still route when the old pod network is gone. */
export async function networksBeside(pods: string): Promise<readonly HostSubnetInUse[]> {
  const ranges = parseClusterCidrs(pods)
  return (await hostNetworks()).filter(({ subnet, use }) => {
    return !use.endsWith(' on kube-ipvs0') && !ranges.some((range) => contains(range, subnet))
  })
}
