// The table on the bridge, which closes the ways around the filter tables and the mesh: a pod sends
// only the node's families with their ARP or neighbour discovery, without a VLAN tag, and only from
// its own addresses.
import { addressText, numberOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { chain, NFT } from '../nft.ts'
import { NEIGHBOUR_DISCOVERY } from './filter-table.ts'
import type { PodBridgePort, NodeNetworkPolicyRules } from './model.ts'

const SETS = {
  ports: 'ifname',
  'ingress-isolated': 'ifname',
  'egress-isolated': 'ifname',
  'port-macs': 'ifname . ether_addr',
}
/** The sets of the pods' ports, each with its address. */
const ADDRESSES = { IPv4: 'port-addresses', IPv6: 'port-addresses6' }
const DIRECTIONS = ['ingress', 'egress'] as const
/** What reaches a pod without naming its address: multicast, broadcast and link-local. */
const GROUPS = { IPv4: '224.0.0.0/3', IPv6: '{ fe80::/10, ff00::/8 }' }
/** The frames that a guarded port may send. */
const ADMITTED = {
  IPv4: [
    `ether type ip iifname . ip saddr @${ADDRESSES.IPv4} accept`,
    `ether type arp iifname . arp saddr ip @${ADDRESSES.IPv4} accept`,
  ],
  IPv6: [
    'ether type ip6 icmpv6 type nd-neighbor-advert goto adverts',
    `ether type ip6 iifname . ip6 saddr @${ADDRESSES.IPv6} accept`,
    // The kernel checks from its link-local address that a neighbour is still there.
    'ip6 saddr fe80::/10 icmpv6 type nd-neighbor-solicit accept',
  ],
}

/** Whether the table can guard a pod: the runtime has named its link, in words that are safe. */
export function isGuardable(link: PodBridgePort | undefined): link is PodBridgePort {
  if (link === undefined) return false
  return /^[\w.-]{1,15}$/.test(link.port) && /^[\da-f]{2}(:[\da-f]{2}){5}$/.test(link.mac)
}

/** The steps that fill the table. It sees no frame until {@link guardHooks} have run. */
export function guardSteps(table: string, stacks: readonly NodeNetworkPolicyRules[]): string[] {
  return [
    `add table ${table}`,
    ...Object.entries(SETS).map(([name, type]) => `add set ${table} ${name} { type ${type}; }`),
    ...new Set(stacks.flatMap((rules) => familySteps(table, rules))),
  ]
}

function familySteps(
  table: string,
  { attachments, pods, isOpen, subnet: { family } }: NodeNetworkPolicyRules,
): string[] {
  const add = (set: string, key: string): string => `add element ${table} ${set} { ${key} }`
  const guarded = attachments.flatMap(({ sandboxId, ip, link }) => {
    const value = numberOf(ip, family)
    if (value === undefined || !isGuardable(link)) return []
    return { sandboxId, value, port: `"${link.port}"`, mac: link.mac }
  })
  const elements = guarded.flatMap(({ sandboxId, value, port, mac }) => {
    const rules = pods.find(({ attachment }) => attachment.sandboxId === sandboxId)
    const isolated = DIRECTIONS.filter((direction) => !isOpen && rules?.[direction].length !== 0)
    return [
      add('ports', port),
      add('port-macs', `${port} . ${mac}`),
      add(ADDRESSES[family], `${port} . ${addressText({ family, value })}`),
      ...isolated.map((direction) => add(`${direction}-isolated`, port)),
    ]
  })
  return [
    `add set ${table} ${ADDRESSES[family]} { type ifname . ${NFT[family].addressType}; }`,
    ...elements,
    ...(family === 'IPv6' ? chain(table, 'adverts', advertRules(guarded)) : []),
  ]
}

/**
 * An advertisement claims its target, the 16 bytes after its header, whatever its source is. nft
 * 1.0.6 has no name for that field, so each pod has a rule instead of an element.
 */
function advertRules(pods: readonly { readonly port: string; readonly value: bigint }[]): string[] {
  const own = pods.map(({ port, value }) => `iifname ${port} @th,64,128 0x${value.toString(16)}`)
  return [...[...own, '@th,64,16 0xfe80'].map((match) => `${match} accept`), 'drop']
}

/** The commands that send frames through the table. */
export function guardHooks(table: string, stacks: readonly NodeNetworkPolicyRules[]): string[] {
  const hook = (name: string, rules: readonly string[]): string[] =>
    chain(table, name, rules, ` { type filter hook ${name} priority -200; }`)
  return [
    ...hook('prerouting', [
      'iifname != @ports accept',
      'iifname . ether saddr != @port-macs drop',
      ...stacks.flatMap(({ subnet }) => ADMITTED[subnet.family]),
      'drop',
    ]),
    ...hook(
      'forward',
      stacks.flatMap(({ subnet, isBridgeFiltered }) =>
        forwardRules(subnet.family, isBridgeFiltered),
      ),
    ),
  ]
}

/**
 * Without br_netfilter the filter table never sees bridged packets, so an isolated pod then
 * exchanges none with its neighbours.
 */
function forwardRules(family: IpAddressFamily, isBridgeFiltered: boolean): string[] {
  const { ip } = NFT[family]
  const unfiltered = DIRECTIONS.flatMap((direction) =>
    ['iifname', 'oifname'].map((port) => `${port} @${direction}-isolated ether type ${ip} drop`),
  )
  return [
    ...(family === 'IPv6' ? [`${NEIGHBOUR_DISCOVERY} accept`] : []),
    `oifname @ingress-isolated ${ip} daddr ${GROUPS[family]} drop`,
    ...(isBridgeFiltered ? [] : unfiltered),
  ]
}
