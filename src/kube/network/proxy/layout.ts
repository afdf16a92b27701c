// The fixed part of the proxy's table. The first packet of a connection is looked up in verdict
// maps, so its cost does not depend on the number of Services. Conntrack handles later packets.
import { chain, NFT } from '../nft.ts'
import type { Subnet } from '../subnets.ts'
import type { IpAddressFamily } from '../../../base/net/addresses.ts'

/** The sets and maps that all Services share, with their types. */
const SHARED_SETS = {
  'cluster-ports': 'ADDRESS . inet_proto . inet_service : verdict',
  'external-ports': 'ADDRESS . inet_proto . inet_service : verdict',
  'node-ports': 'inet_proto . inet_service : verdict',
  'cluster-ips': 'ADDRESS',
  hairpins: 'ADDRESS . ADDRESS',
}

/** The name of a set or map that all Services share. */
export type SharedNftSetName = keyof typeof SHARED_SETS

const LOOPBACK = { IPv4: '127.0.0.0/8', IPv6: '::1' }

/** The bit of the packet mark that asks for masquerading. It is the one that kube-proxy uses. */
const MARK = '0x4000'
const UNMARK = 'meta mark set meta mark & 0xffffbfff'

/** The statement that makes a connection come from this node, so that replies return through it. */
export const MASQUERADE: string = `meta mark set meta mark | ${MARK}`

/** The verdict that refuses a connection at once. */
export const REFUSE = 'goto refuse'

/** The commands that make the table. It sees no packet until {@link hookCommands} have run. */
export function tableCommands(table: string, { family, cidr }: Subnet): string {
  const { ip, addressType } = NFT[family]
  const sets = Object.entries(SHARED_SETS).map(
    ([name, type]) =>
      `add ${type.includes(':') ? 'map' : 'set'} ${table} ${name} { type ${type.replaceAll('ADDRESS', addressType)}; }`,
  )
  const destination = `${ip} daddr . meta l4proto . th dport`
  return [
    `add table ${table}`,
    ...sets,
    // The kernel limits the rate of ICMP errors, but not that of resets.
    ...chain(table, 'refuse', ['meta l4proto tcp reject with tcp reset', 'reject']),
    ...chain(table, 'services', [
      // The mark stays only on a packet for a cluster address, which leaves the chain here.
      `${ip} saddr != ${cidr} ${MASQUERADE}`,
      `${destination} vmap @cluster-ports`,
      UNMARK,
      `${destination} vmap @external-ports`,
      `${ip} daddr @cluster-ips ${REFUSE}`,
      `fib daddr type local ${ip} daddr != ${LOOPBACK[family]} meta l4proto . th dport vmap @node-ports`,
    ]),
  ].join('\n')
}

/** The commands that send packets through the table. */
export function hookCommands(table: string, family: IpAddressFamily): string {
  const { ip } = NFT[family]
  const hook = (name: string, priority: number, rules: readonly string[]): string[] =>
    chain(table, name, rules, ` { type nat hook ${name} priority ${priority}; }`)
  return [
    ...hook('prerouting', -100, ['jump services']),
    ...hook('output', -100, ['jump services']),
    ...hook('postrouting', 100, [
      `ct status dnat ${ip} saddr . ${ip} daddr @hairpins ${MASQUERADE}`,
      // The mark is cleared, or the VXLAN packet around this one would be masqueraded too.
      `meta mark & ${MARK} != 0 ${UNMARK} masquerade fully-random`,
    ]),
  ].join('\n')
}
