// From one rule of a policy to the connections that it allows. Pure.
import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import type { Pod } from '../../api/generated/core.ts'
import type { NetworkPolicyPeer, NetworkPolicyPort } from '../../api/generated/networking.ts'
import { isSidecar } from '../../api/objects/pods.ts'
import { selectorMatches, type ObjectLabels } from '../../api/objects/selectors.ts'
import type { NetworkPolicyEndpoint, NetworkPolicyGrant, ProtocolPortRange } from './model.ts'
import { anywhere, blockRanges, covers, merged, only, type NumericIpRange } from './ranges.ts'

/** The cluster as a policy sees it, in one family. */
export interface NetworkPolicyScope {
  readonly family: IpAddressFamily
  /** The policy's namespace. */
  readonly namespace: string
  readonly namespaceLabels: ReadonlyMap<string, ObjectLabels>
  /** By namespace. */
  readonly endpoints: ReadonlyMap<string, readonly NetworkPolicyEndpoint[]>
  readonly dnsAddress: bigint | undefined
}

/** An ingress or egress rule. An empty list matches all. */
export interface NetworkPolicyRule {
  readonly peers: readonly NetworkPolicyPeer[]
  readonly ports: readonly NetworkPolicyPort[]
}

const PROTOCOLS = new Map<string, ProtocolPortRange['protocol']>([
  ['TCP', 'tcp'],
  ['UDP', 'udp'],
  ['SCTP', 'sctp'],
])
/** The pod that policies expect to serve DNS. The node's own server stands in for it. */
const KUBE_DNS = {
  namespace: 'kube-system',
  labels: { 'k8s-app': 'kube-dns' },
  port: 53,
  portNames: { udp: 'dns', tcp: 'dns-tcp' },
} as const

/** What an ingress rule allows into the pods that its policy selects. */
export function ingressGrants(
  rule: NetworkPolicyRule,
  scope: NetworkPolicyScope,
  selected: readonly NetworkPolicyEndpoint[],
): NetworkPolicyGrant[] {
  const sources = peerRanges(rule, scope)
  if (sources.length === 0) return []
  if (rule.ports.length === 0) return [{ sources }]
  return rule.ports
    .flatMap((port) => portGrants(port, () => selected))
    .map((grant) => ({ ...grant, sources }))
}

/** What an egress rule allows out of the pods that its policy selects. */
export function egressGrants(
  rule: NetworkPolicyRule,
  scope: NetworkPolicyScope,
): NetworkPolicyGrant[] {
  const destinations = peerRanges(rule, scope)
  const dns = dnsGrants(rule, scope)
  if (destinations.length === 0) return dns
  if (rule.ports.length === 0) return [{ destinations }, ...dns]
  const reached = (): NetworkPolicyEndpoint[] =>
    [...scope.endpoints.values()].flat().filter(({ address }) => covers(destinations, address))
  const grants = rule.ports.flatMap((port) => portGrants(port, reached))
  return [...grants.map((grant) => ({ destinations, ...grant })), ...dns]
}

/** The first packet of a connection. The protocol is spelt as in the API, such as `TCP`. */
export interface ConnectionFirstPacket {
  readonly source: bigint
  readonly destination: bigint
  readonly protocol: string
  readonly port: number
}

/** Whether a grant lets a packet pass, as its rule in nftables would. */
export function permits(
  { sources, destinations, ports }: NetworkPolicyGrant,
  packet: ConnectionFirstPacket,
): boolean {
  const { source, destination, protocol, port } = packet
  const has = (ranges: NetworkPolicyGrant['sources'], address: bigint): boolean =>
    ranges === undefined || covers(ranges, address)
  const isOpen =
    ports === undefined ||
    (ports.protocol === PROTOCOLS.get(protocol) && ports.first <= port && port <= ports.last)
  return isOpen && has(sources, source) && has(destinations, destination)
}

function peerRanges({ peers }: NetworkPolicyRule, scope: NetworkPolicyScope): NumericIpRange[] {
  if (peers.length === 0) return [anywhere(scope.family)]
  const rangesOf = (peer: NetworkPolicyPeer): NumericIpRange[] =>
    [...scope.endpoints]
      .flatMap(([namespace, all]) => (selectsNamespace(peer, namespace, scope) ? all : []))
      .filter(({ pod }) => selectorMatches(peer.podSelector ?? {}, pod.metadata.labels))
      .map(({ address }) => only(address))
  return merged(
    peers.flatMap((peer) =>
      peer.ipBlock ? blockRanges(peer.ipBlock, scope.family) : rangesOf(peer),
    ),
  )
}

/** A namespace that is not known yet matches no selector, not even a negative one. */
function selectsNamespace(
  peer: NetworkPolicyPeer,
  namespace: string,
  scope: NetworkPolicyScope,
): boolean {
  if (!peer.namespaceSelector) return Boolean(peer.podSelector) && namespace === scope.namespace
  const labels = scope.namespaceLabels.get(namespace)
  return labels !== undefined && selectorMatches(peer.namespaceSelector, labels)
}

/** A name stands for another number in each destination, so it makes a grant for each number. */
function portGrants(
  entry: NetworkPolicyPort,
  candidates: () => readonly NetworkPolicyEndpoint[],
): NetworkPolicyGrant[] {
  if (typeof entry.port !== 'string') return numbered(entry).map((ports) => ({ ports }))
  const owners = candidates().flatMap(({ pod, address }) =>
    numbersOf(pod, entry).map((port) => ({ port, range: only(address) })),
  )
  return [...Map.groupBy(owners, ({ port }) => port)].flatMap(([port, group]) => {
    const destinations = merged(group.map(({ range }) => range))
    return numbered({ protocol: entry.protocol, port }).map((ports) => ({ destinations, ports }))
  })
}

function numbersOf({ spec }: Pod, { port, protocol }: NetworkPolicyPort): number[] {
  return [...spec.containers, ...(spec.initContainers ?? []).filter(isSidecar)]
    .flatMap(({ ports = [] }) => ports)
    .filter((each) => each.name === port && each.protocol === protocol)
    .map(({ containerPort }) => containerPort)
}

/** Empty for a name, and for anything that nft would refuse. */
function numbered({ protocol: name, port, endPort }: NetworkPolicyPort): ProtocolPortRange[] {
  const protocol = PROTOCOLS.get(name)
  const first = port ?? 0
  const last = endPort ?? port ?? 0xffff
  if (protocol === undefined || !isPort(first) || !isPort(last) || first > last) return []
  return [{ protocol, first, last }]
}

function isPort(value: number | string): value is number {
  return typeof value === 'number' && (value & 0xffff) === value
}

/** Only port 53 is granted, because the node's other servers listen at that address too. */
function dnsGrants(
  { peers, ports }: NetworkPolicyRule,
  scope: NetworkPolicyScope,
): NetworkPolicyGrant[] {
  const { namespace, labels, port, portNames } = KUBE_DNS
  const { dnsAddress } = scope
  if (dnsAddress === undefined) return []
  const isDns = (peer: NetworkPolicyPeer): boolean =>
    peer.ipBlock
      ? covers(blockRanges(peer.ipBlock, scope.family), dnsAddress)
      : selectsNamespace(peer, namespace, scope) && selectorMatches(peer.podSelector ?? {}, labels)
  if (peers.length > 0 && !peers.some(isDns)) return []
  const allows = (protocol: keyof typeof portNames, entry: NetworkPolicyPort): boolean =>
    PROTOCOLS.get(entry.protocol) === protocol &&
    (entry.port === portNames[protocol] ||
      numbered(entry).some(({ first, last }) => first <= port && port <= last))
  return (['udp', 'tcp'] as const)
    .filter((protocol) => ports.length === 0 || ports.some((entry) => allows(protocol, entry)))
    .map((protocol) => ({
      destinations: [only(dnsAddress)],
      ports: { protocol, first: port, last: port },
    }))
}
