import { LOOPBACK_BALANCER_CIDR } from '../../api/objects/cloud.ts'
import type { Subnet } from '../ipv4.ts'

/** The bridge that joins the pods of a node. */
export const BRIDGE = 'cni0'
const TABLE = 'ip keelson-pods'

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
  const config = { cniVersion: '0.4.0', name: 'keelson', plugins: [bridge, portmap] }
  return `${JSON.stringify(config, undefined, 2)}\n`
}

/**
 * The nftables transaction that masquerades traffic from pods to the outside. `isBridgeFiltered`
 * says whether bridged packets pass netfilter, which needs the kernel's br_netfilter.
 */
export function podRules(subnet: Subnet, cluster: Subnet, isBridgeFiltered: boolean): string {
  const fromPod = `ip saddr ${subnet.cidr}`
  const nat = [
    `${fromPod} ip daddr != ${cluster.cidr} ip daddr != ${subnet.cidr} ip daddr != 224.0.0.0/4 masquerade`,
  ]
  // Otherwise a reply would cross the bridge directly, without its address being translated back.
  if (!isBridgeFiltered) nat.push(`${fromPod} ip daddr ${subnet.cidr} ct status dnat masquerade`)
  // portmap turns route_localnet on, which would open the node's loopback to pods (CVE-2020-8558).
  const guard = `iifname "${BRIDGE}" ip daddr 127.0.0.0/8 ip daddr != ${LOOPBACK_BALANCER_CIDR} drop`
  return [
    `add table ${TABLE}`,
    `delete table ${TABLE}`,
    `add table ${TABLE}`,
    `add chain ${TABLE} postrouting { type nat hook postrouting priority 100; }`,
    ...nat.map((rule) => `add rule ${TABLE} postrouting ${rule}`),
    // Before any translation, so that replies to a hostPort's clients on loopback still pass.
    `add chain ${TABLE} prerouting { type filter hook prerouting priority -300; }`,
    `add rule ${TABLE} prerouting ${guard}`,
    '',
  ].join('\n')
}
