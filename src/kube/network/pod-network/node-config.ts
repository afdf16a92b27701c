import { LOOPBACK_BALANCER_CIDR } from '../../api/objects/cloud.ts'
import type { Subnet } from '../ipv4.ts'
import { chain } from '../nft.ts'

/** The bridge that joins the pods of a node. */
export const BRIDGE = 'cni0'
/** The table of {@link podRules}. */
export const POD_TABLE = 'ip keelson-pods'
/** The name of the network in the CNI configuration. */
export const NETWORK = 'keelson'
/** The version of the CNI configuration and of its results. */
export const CNI_VERSION = '0.4.0'
/** Where the node's DNS listens. Port 53 stays free for pods and for the host's own servers. */
export const DNS_LISTEN_PORT = 10_253

/** The node's CNI configuration. portmap calls iptables only for a pod with a hostPort. */
export function cniConfig(subnet: Subnet, mtu: number, hasLoopbackBalancers: boolean): string {
  const routed = ['0.0.0.0/0', ...(hasLoopbackBalancers ? [LOOPBACK_BALANCER_CIDR] : [])]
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
      ranges: [[{ subnet: subnet.cidr }]],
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
 * to `dnsAddress` are led to {@link DNS_LISTEN_PORT}.
 */
export function podRules(
  subnet: Subnet,
  cluster: Subnet,
  isBridgeFiltered: boolean,
  dnsAddress?: string,
): string {
  const fromPod = `ip saddr ${subnet.cidr}`
  const nat = [
    `${fromPod} ip daddr != ${cluster.cidr} ip daddr != ${subnet.cidr} ip daddr != 224.0.0.0/4 masquerade`,
  ]
  // Otherwise a reply would cross the bridge directly, without its address being translated back.
  if (!isBridgeFiltered) nat.push(`${fromPod} ip daddr ${subnet.cidr} ct status dnat masquerade`)
  // portmap turns route_localnet on, which would open the node's loopback to pods (CVE-2020-8558).
  const guard = `iifname "${BRIDGE}" ip daddr 127.0.0.0/8 ip daddr != ${LOOPBACK_BALANCER_CIDR} drop`
  return [
    `add table ${POD_TABLE}`,
    `delete table ${POD_TABLE}`,
    `add table ${POD_TABLE}`,
    `add chain ${POD_TABLE} postrouting { type nat hook postrouting priority 100; }`,
    ...nat.map((rule) => `add rule ${POD_TABLE} postrouting ${rule}`),
    // Before any translation, so that replies to a hostPort's clients on loopback still pass.
    `add chain ${POD_TABLE} prerouting { type filter hook prerouting priority -300; }`,
    `add rule ${POD_TABLE} prerouting ${guard}`,
    ...(dnsAddress === undefined ? [] : dnsChains(dnsAddress)),
    '',
  ].join('\n')
}

/** The first translation wins, so these come before portmap's, which take every local address. */
function dnsChains(address: string): string[] {
  const rules = ['udp', 'tcp'].map(
    (protocol) => `ip daddr ${address} ${protocol} dport 53 dnat to ${address}:${DNS_LISTEN_PORT}`,
  )
  return ['prerouting', 'output'].flatMap((hook) =>
    chain(POD_TABLE, `dns-${hook}`, rules, ` { type nat hook ${hook} priority -110; }`),
  )
}
