import { hostAndPort } from '../../../base/index.ts'
import { gatewayIn } from '../../api/objects/cluster-dns.ts'
import { familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { LOOPBACK_BALANCER_CIDR } from '../../api/objects/cloud.ts'
import type { Subnet } from '../subnets.ts'
import { chain, NFT } from '../nft.ts'

/** The bridge that joins the pods of a node. */
export const BRIDGE = 'cni0'
/** The name of the network in the CNI configuration. */
export const NETWORK = 'keelson'
/** The version of the CNI configuration and of its results. */
export const CNI_VERSION = '0.4.0'
/** Where the node's DNS listens. Port 53 stays free for pods and for the host's own servers. */
export const DNS_LISTEN_PORT = 10_253

const EVERYWHERE = { IPv4: '0.0.0.0/0', IPv6: '::/0' }
const MULTICAST = { IPv4: '224.0.0.0/4', IPv6: 'ff00::/8' }

/** The table of {@link podRules}. */
export function podTable(family: IpAddressFamily): string {
  return `${NFT[family].ip} keelson-pods`
}

/** The node's CNI configuration. portmap calls iptables only for a pod with a hostPort. */
export function cniConfig(
  subnets: readonly Subnet[],
  mtu: number,
  hasLoopbackBalancers: boolean,
): string {
  const routed = subnets.map(({ family }) => EVERYWHERE[family])
  if (hasLoopbackBalancers) routed.push(LOOPBACK_BALANCER_CIDR)
  const bridge = {
    type: 'bridge',
    bridge: BRIDGE,
    mtu,
    isGateway: true,
    hairpinMode: true,
    // One rule for the whole subnet replaces the plugin's iptables calls for each pod.
    ipMasq: false,
    ipam: {
      type: 'host-local',
      ranges: subnets.map(({ cidr }) => [{ subnet: cidr }]),
      routes: routed.map((dst) => ({ dst })),
    },
  }
  const portmap = { type: 'portmap', capabilities: { portMappings: true } }
  const config = { cniVersion: CNI_VERSION, name: NETWORK, plugins: [bridge, portmap] }
  return `${JSON.stringify(config, undefined, 2)}\n`
}

/**
 * The nftables transaction that masquerades traffic from pods to the outside. `isBridgeFiltered`
 * says whether bridged packets pass netfilter, which needs the kernel's br_netfilter. Queries
 * to `dnsAddress`, if it is of the subnet's family, and to the subnet's gateway, which other nodes
 * can reach, are led to {@link DNS_LISTEN_PORT}.
 */
export function podRules(
  subnet: Subnet,
  cluster: Subnet,
  isBridgeFiltered: boolean,
  dnsAddress?: string,
): string {
  const { family, cidr } = subnet
  const { ip } = NFT[family]
  const table = podTable(family)
  const fromPod = `${ip} saddr ${cidr}`
  const toOutside = [cluster.cidr, cidr, MULTICAST[family]].map((one) => `${ip} daddr != ${one}`)
  const nat = [`${fromPod} ${toOutside.join(' ')} masquerade`]
  // Otherwise a reply would cross the bridge directly, without its address being translated back.
  if (!isBridgeFiltered) nat.push(`${fromPod} ${ip} daddr ${cidr} ct status dnat masquerade`)
  const hasDns = dnsAddress !== undefined && familyOf(dnsAddress) === family
  return [
    `add table ${table}`,
    `delete table ${table}`,
    `add table ${table}`,
    ...chain(table, 'postrouting', nat, ' { type nat hook postrouting priority 100; }'),
    ...(family === 'IPv4' ? loopbackGuard(table) : []),
    ...(hasDns ? dnsChains(table, dnsAddress, gatewayIn(cidr)) : []),
    '',
  ].join('\n')
}

/**
 * portmap turns route_localnet on, which would open the node's loopback to pods (CVE-2020-8558).
 * The chain runs before any translation, so that replies to a hostPort's local clients still pass.
 */
function loopbackGuard(table: string): string[] {
  const rule = `iifname "${BRIDGE}" ip daddr 127.0.0.0/8 ip daddr != ${LOOPBACK_BALANCER_CIDR} drop`
  return chain(table, 'prerouting', [rule], ' { type filter hook prerouting priority -300; }')
}

/** The first translation wins, so these come before portmap's, which take every local address. */
function dnsChains(table: string, address: string, gateway: string | undefined): string[] {
  const { ip } = NFT[familyOf(address)]
  const server = hostAndPort(address, DNS_LISTEN_PORT)
  const rules = [address, gateway ?? []]
    .flat()
    .flatMap((asked) =>
      ['udp', 'tcp'].map(
        (protocol) => `${ip} daddr ${asked} ${protocol} dport 53 dnat to ${server}`,
      ),
    )
  return ['prerouting', 'output'].flatMap((hook) =>
    chain(table, `dns-${hook}`, rules, ` { type nat hook ${hook} priority -110; }`),
  )
}
