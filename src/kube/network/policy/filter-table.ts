// The table that judges connections. Each packet, in either direction, is judged by the ends that
// conntrack holds for its connection. So replies pass, a Service counts as its endpoint, and no
// connection outlives its permission or passes to the next owner of an address.
import { chain } from '../nft.ts'
import { BRIDGE, DNS_LISTEN_PORT } from '../pod-network/node-config.ts'
import { TUNNEL_PORT } from '../pod-network/routes.ts'
import type { Direction, Grant, Grants, NodeRules, PodRules } from './model.ts'
import { ipv4Text, rangeText, type Range } from './ranges.ts'

/** The client before any masquerading, and the server after any translation. */
const SOURCE = 'ct original ip saddr'
const DESTINATION = 'ct reply ip saddr'
const DESTINATION_PORT = 'ct reply proto-src'
const ENDS = {
  ingress: { own: DESTINATION, peer: SOURCE },
  egress: { own: SOURCE, peer: DESTINATION },
}
/** Keeps a step far below the smallest netlink buffer. */
const ELEMENTS_PER_STEP = 200

/** The steps that fill the table. It sees no packet until {@link filterHooks} have run. */
export function filterSteps(table: string, { pods, dnsAddress }: NodeRules): string[] {
  const writer = new FilterWriter(table, dnsAddress)
  writer.addDirection('ingress', pods)
  writer.addDirection('egress', pods)
  return writer.steps
}

/**
 * The commands that send packets through the table. Each direction has a base chain, so that both
 * must accept. The node's own packets pass no hook, so it always reaches its pods.
 */
export function filterHooks(table: string, { subnet: { cidr }, hasTunnel }: NodeRules): string[] {
  const hook = (name: string, at: string, rules: readonly string[]): string[] =>
    chain(table, name, rules, ` { type filter hook ${at} priority 0; }`)
  const states = ['ct state invalid,untracked drop', 'ct state related accept']
  const forwarded = [`ip saddr != ${cidr} ip daddr != ${cidr} accept`, ...states]
  // A node would unwrap such a packet, and believe the source address inside it.
  const wrapped = `iifname "${BRIDGE}" udp dport ${TUNNEL_PORT} ct direction original drop`
  const tunnel = hasTunnel ? [wrapped] : []
  return [
    ...hook('from-pods', 'forward', [
      `ip saddr ${cidr} iifname != "${BRIDGE}" drop`,
      ...tunnel,
      ...forwarded,
      `${SOURCE} ${cidr} goto judge-egress`,
    ]),
    ...hook('to-pods', 'forward', [...forwarded, `${DESTINATION} ${cidr} goto judge-ingress`]),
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
class FilterWriter {
  readonly steps: string[]
  readonly #table: string
  readonly #dnsAddress: string | undefined
  readonly #sets = new Map<string, string>()
  readonly #chains = new Map<Grants, string>()

  constructor(table: string, dnsAddress: string | undefined) {
    this.#table = table
    this.#dnsAddress = dnsAddress
    this.steps = [`add table ${table}`]
  }

  /** An address that is not in the map is dropped: its pod is too new to have rules. */
  addDirection(direction: Direction, pods: readonly PodRules[]): void {
    const { own, peer } = ENDS[direction]
    const map = `${direction}-by-pod`
    this.steps.push(`add map ${this.#table} ${map} { type ipv4_addr : verdict; }`)
    const elements = pods.map((pod) => {
      const address = ipv4Text(pod.address)
      if (pod[direction].length === 0) return `${address} : accept`
      const name = `pod/${address}/${direction}`
      const jumps = pod[direction].map((grants) => `jump ${this.#policyChain(grants)}`)
      // A pod reaches itself through a Service, as it does directly.
      this.#addChain(name, [...jumps, `${peer} ${address} accept`, 'drop'])
      return `${address} : goto ${name}`
    })
    this.#addElements(map, elements)
    this.#addChain(`judge-${direction}`, [`${own} vmap @${map}`, 'drop'])
  }

  #policyChain(grants: Grants): string {
    const known = this.#chains.get(grants)
    if (known !== undefined) return known
    const name = `policy-${this.#chains.size}`
    this.#chains.set(grants, name)
    this.#addChain(name, [...new Set(grants.flatMap((grant) => this.#rules(grant)))])
    return name
  }

  /** The node's DNS counts as port 53, though its queries are translated to another. */
  #rules(grant: Grant): string[] {
    const { ports } = grant
    const rule = this.#rule(grant)
    if (this.#dnsAddress === undefined || !ports || ports.first > 53 || ports.last < 53)
      return [rule]
    const moved = { ...ports, first: DNS_LISTEN_PORT, last: DNS_LISTEN_PORT }
    return [rule, `${DESTINATION} ${this.#dnsAddress} ${this.#rule({ ...grant, ports: moved })}`]
  }

  #rule({ sources, destinations, ports }: Grant): string {
    const words: string[] = []
    if (ports !== undefined) {
      const { protocol, first, last } = ports
      const numbers = first === last ? first : `${first}-${last}`
      words.push(`meta l4proto ${protocol} ${DESTINATION_PORT} ${numbers}`)
    }
    if (sources !== undefined) words.push(`${SOURCE} ${this.#addresses(sources)}`)
    if (destinations !== undefined) words.push(`${DESTINATION} ${this.#addresses(destinations)}`)
    return [...words, 'accept'].join(' ')
  }

  #addresses(ranges: readonly Range[]): string {
    const elements = ranges.map(rangeText)
    const key = elements.join()
    if (elements.length === 1) return key
    let name = this.#sets.get(key)
    if (name === undefined) {
      name = `peers-${this.#sets.size}`
      this.#sets.set(key, name)
      this.steps.push(`add set ${this.#table} ${name} { type ipv4_addr; flags interval; }`)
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
