// The table that judges connections. Each packet, in either direction, is judged by the ends that
// conntrack holds for its connection. So replies pass, a Service counts as its endpoint, and no
// connection outlives its permission or passes to the next owner of an address.
import { addressText, familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { chain, NFT } from '../nft.ts'
import { BRIDGE, DNS_LISTEN_PORT } from '../pod-network/node-config.ts'
import type {
  NetworkPolicyDirection,
  NetworkPolicyGrant,
  NetworkPolicyGrants,
  NodeNetworkPolicyRules,
  PodNetworkPolicyRules,
} from './model.ts'
import { rangeText, type NumericIpRange } from './ranges.ts'
import { TUNNELS } from '../pod-network/backends.ts'

/** IPv6's counterpart of ARP. The hop limit shows that no router has passed the packet on. */
export const NEIGHBOUR_DISCOVERY =
  'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } ip6 hoplimit 255'

const DESTINATION_PORT = 'ct reply proto-src'
/** Keeps a step far below the smallest netlink buffer. */
const ELEMENTS_PER_STEP = 200

/** The client before any masquerading, and the server after any translation. */
function endsOf(family: IpAddressFamily): {
  readonly source: string
  readonly destination: string
} {
  const { ip } = NFT[family]
  return { source: `ct original ${ip} saddr`, destination: `ct reply ${ip} saddr` }
}

/** The steps that fill the table. It sees no packet until {@link filterHooks} have run. */
export function filterSteps(
  table: string,
  { pods, subnet, dnsAddress }: NodeNetworkPolicyRules,
): string[] {
  const hasDns = dnsAddress !== undefined && familyOf(dnsAddress) === subnet.family
  const writer = new NftFilterWriter(table, subnet.family, hasDns ? dnsAddress : undefined)
  writer.addDirection('ingress', pods)
  writer.addDirection('egress', pods)
  return writer.steps
}

/**
 * The commands that send packets through the table. Each direction has a base chain, so that both
 * must accept. The node's own packets pass no hook, so it always reaches its pods.
 */
export function filterHooks(
  table: string,
  { subnet, hasTunnel }: NodeNetworkPolicyRules,
): string[] {
  const { family, cidr } = subnet
  const { ip } = NFT[family]
  const { source, destination } = endsOf(family)
  const hook = (name: string, at: string, rules: readonly string[]): string[] =>
    chain(table, name, rules, ` { type filter hook ${at} priority 0; }`)
  // conntrack does not follow neighbour discovery. The guard table checks what it claims.
  const discovery = family === 'IPv6' ? [`${NEIGHBOUR_DISCOVERY} accept`] : []
  const states = [...discovery, 'ct state invalid,untracked drop', 'ct state related accept']
  const forwarded = [`${ip} saddr != ${cidr} ${ip} daddr != ${cidr} accept`, ...states]
  // A node would unwrap such a packet, and believe the source address inside it.
  const wrapped = `iifname "${BRIDGE}" udp dport ${TUNNELS.vxlan.port} ct direction original drop`
  const tunnel = hasTunnel ? [wrapped] : []
  return [
    ...hook('from-pods', 'forward', [
      `${ip} saddr ${cidr} iifname != "${BRIDGE}" drop`,
      ...tunnel,
      ...forwarded,
      `${source} ${cidr} goto judge-egress`,
    ]),
    ...hook('to-pods', 'forward', [...forwarded, `${destination} ${cidr} goto judge-ingress`]),
    ...hook('to-node', 'input', [
      `iifname != "${BRIDGE}" accept`,
      ...tunnel,
      ...states,
      'ct direction reply accept',
      'goto judge-egress',
    ]),
  ]
}

/** Names are numbers and addresses, so nothing that a user wrote reaches nft. */
class NftFilterWriter {
  readonly steps: string[]
  readonly #table: string
  readonly #family: IpAddressFamily
  readonly #dnsAddress: string | undefined
  readonly #sets = new Map<string, string>()
  readonly #chains = new Map<NetworkPolicyGrants, string>()

  constructor(table: string, family: IpAddressFamily, dnsAddress: string | undefined) {
    this.#table = table
    this.#family = family
    this.#dnsAddress = dnsAddress
    this.steps = [`add table ${table}`]
  }

  /** An address that is not in the map is dropped: its pod is too new to have rules. */
  addDirection(direction: NetworkPolicyDirection, pods: readonly PodNetworkPolicyRules[]): void {
    const family = this.#family
    const { source, destination } = endsOf(family)
    const [own, peer] = direction === 'ingress' ? [destination, source] : [source, destination]
    const map = `${direction}-by-pod`
    this.steps.push(`add map ${this.#table} ${map} { type ${NFT[family].addressType} : verdict; }`)
    const elements = pods.map((pod) => {
      const address = addressText({ family, value: pod.address })
      if (pod[direction].length === 0) return `${address} : accept`
      const name = `pod/${address.replaceAll(':', '-')}/${direction}`
      const jumps = pod[direction].map((grants) => `jump ${this.#policyChain(grants)}`)
      // A pod reaches itself through a Service, as it does directly.
      this.#addChain(name, [...jumps, `${peer} ${address} accept`, 'drop'])
      return `${address} : goto ${name}`
    })
    this.#addElements(map, elements)
    this.#addChain(`judge-${direction}`, [`${own} vmap @${map}`, 'drop'])
  }

  #policyChain(grants: NetworkPolicyGrants): string {
    const known = this.#chains.get(grants)
    if (known !== undefined) return known
    const name = `policy-${this.#chains.size}`
    this.#chains.set(grants, name)
    this.#addChain(name, [...new Set(grants.flatMap((grant) => this.#rules(grant)))])
    return name
  }

  /** The node's DNS counts as port 53, though its queries are translated to another. */
  #rules(grant: NetworkPolicyGrant): string[] {
    const { ports } = grant
    const rule = this.#rule(grant)
    if (this.#dnsAddress === undefined || !ports || ports.first > 53 || ports.last < 53)
      return [rule]
    const moved = { ...ports, first: DNS_LISTEN_PORT, last: DNS_LISTEN_PORT }
    const { destination } = endsOf(this.#family)
    return [rule, `${destination} ${this.#dnsAddress} ${this.#rule({ ...grant, ports: moved })}`]
  }

  #rule({ sources, destinations, ports }: NetworkPolicyGrant): string {
    const { source, destination } = endsOf(this.#family)
    const words: string[] = []
    if (ports !== undefined) {
      const { protocol, first, last } = ports
      const numbers = first === last ? first : `${first}-${last}`
      words.push(`meta l4proto ${protocol} ${DESTINATION_PORT} ${numbers}`)
    }
    if (sources !== undefined) words.push(`${source} ${this.#addresses(sources)}`)
    if (destinations !== undefined) words.push(`${destination} ${this.#addresses(destinations)}`)
    return [...words, 'accept'].join(' ')
  }

  #addresses(ranges: readonly NumericIpRange[]): string {
    const elements = ranges.map((range) => rangeText(range, this.#family))
    const key = elements.join()
    if (elements.length === 1) return key
    let name = this.#sets.get(key)
    if (name === undefined) {
      name = `peers-${this.#sets.size}`
      this.#sets.set(key, name)
      const { addressType } = NFT[this.#family]
      this.steps.push(`add set ${this.#table} ${name} { type ${addressType}; flags interval; }`)
      this.#addElements(name, elements)
    }
    return `@${name}`
  }

  #addChain(name: string, rules: readonly string[]): void {
    for (const command of chain(this.#table, name, rules)) this.steps.push(command)
  }

  #addElements(set: string, elements: readonly string[]): void {
    for (let at = 0; at < elements.length; at += ELEMENTS_PER_STEP) {
      const part = elements.slice(at, at + ELEMENTS_PER_STEP).join(', ')
      this.steps.push(`add element ${this.#table} ${set} { ${part} }`)
    }
  }
}
