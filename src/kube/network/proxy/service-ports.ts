import { isIPv4 } from 'node:net'
import {
  addressText,
  familyOf,
  parseAddress,
  type IpAddressFamily,
} from '../../../base/net/addresses.ts'
import type { Service, ServicePort } from '../../api/generated/core.ts'
import type { Endpoint, EndpointSlice } from '../../api/generated/discovery.ts'
import { isAtNodes, LOOPBACK_BALANCER_PREFIX, portName } from '../../api/objects/cloud.ts'
import { GATEWAY_ENDPOINTS, isNodeDns } from '../../api/objects/cluster-dns.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { hasLabels } from '../../api/objects/selectors.ts'
import type { FreeHostPorts } from './free-host-ports.ts'
import { parseSubnet } from '../subnets.ts'
import type {
  PeerNodeHealthTable,
  UnhealthyNodeTrafficMode,
} from '../failover/peer-node-health-table.ts'

// Users' objects reach the rules only through this file, which checks every text and number.

/** An address and port that serves a port of a Service. */
export interface ServiceProxyEndpoint {
  readonly address: string
  readonly port: number
  /** Undefined if the slice names no node. */
  readonly isLocal: boolean | undefined
  /** False for an endpoint that is terminating, but still serving. */
  readonly isReady: boolean
  /** True if the slices' hints keep this node's connections away from it. */
  readonly isFar?: boolean
  /** Set while its node is under suspicion. */
  readonly steering?: UnhealthyNodeTrafficMode
}

/** The node for which rules are made. */
export interface ServiceProxyNode {
  readonly name: string
  readonly zone?: string | undefined
  /** Where it serves the cluster's DNS, if it does. */
  readonly dns?: Pick<ServiceProxyEndpoint, 'address' | 'port'> | undefined
  readonly addresses?: readonly string[] | undefined
  /** The ports, as `80/TCP`, that load balancers may have at its addresses. */
  readonly freePorts?: Pick<FreeHostPorts, 'has' | 'hasOnLoopback'> | undefined
  /** Whether load balancers also answer at the addresses that its Node does not list. */
  readonly servesEveryAddress?: boolean | undefined
  readonly peerHealth?: Pick<PeerNodeHealthTable, 'steer'>
}

/** A target with the hints of its slice. */
export type TopologyHintedEndpoint = ServiceProxyEndpoint & Pick<Endpoint, 'hints'>

/** One port of a Service, with all that decides its rules. */
export interface ProxiedServicePort {
  /** `NAMESPACE/NAME/PROTOCOL/PORT` */
  readonly id: string
  /** Of all its addresses. A dual-stack Service has each port once in each family. */
  readonly family: IpAddressFamily
  readonly protocol: string
  readonly port: number
  readonly nodePort: number | undefined
  readonly clusterIp: string
  readonly externalIps: readonly string[]
  readonly balancerIps: readonly string[]
  /** This node's own addresses, if the load balancer has its port there. */
  readonly nodeIps?: readonly string[] | undefined
  /** Whether it has that port at every other address of the machine too, and at 127.0.0.1. */
  readonly isAtEveryAddress?: boolean
  readonly isAtLoopback?: boolean
  /** The clients that may use the load balancer. Undefined allows all. */
  readonly sourceRanges: readonly string[] | undefined
  readonly isInternalLocal: boolean
  readonly isExternalLocal: boolean
  readonly affinitySeconds: number | undefined
  readonly targets: readonly ServiceProxyEndpoint[]
}

const OTHER_PROXY_LABEL = 'service.kubernetes.io/service-proxy-name'
const SOURCE_RANGES_ANNOTATION = 'service.beta.kubernetes.io/load-balancer-source-ranges'
const PROTOCOLS = new Set(['TCP', 'UDP', 'SCTP'])
const KEY = /^[a-z0-9-]{1,63}\/[a-z0-9-]{1,63}$/
/** Unspecified, loopback, link-local, multicast and broadcast. Pods may be in 240.0.0.0/4. */
const SPECIAL_ADDRESS = {
  IPv4: /^(0|127|169\.254|22[4-9]|23\d|255\.255\.255)\./,
  IPv6: /^(:|fe[89ab].:|ff..:)/,
}
const AFFINITY_SECONDS = { usual: 10_800, max: 86_400 }

/** The cluster addresses of a Service. None if it is headless, or meant for another proxy. */
export function clusterIpsOf({ metadata, spec }: Service): string[] {
  if (spec.type === 'ExternalName' || metadata.labels?.[OTHER_PROXY_LABEL] !== undefined) return []
  return [spec.clusterIP ?? '', ...(spec.clusterIPs ?? [])].filter((ip) => ip && ip !== 'None')
}

/** A Service's ports that need rules on a node, in one family. What is invalid is left out. */
export function proxiedPorts(
  service: Service,
  slices: readonly EndpointSlice[],
  node: ServiceProxyNode,
  family: IpAddressFamily = 'IPv4',
): ProxiedServicePort[] {
  const usable = (text: string): string[] => usableAddress(text, family)
  const { metadata, spec, status } = service
  const key = `${metadata.namespace}/${metadata.name}`
  const [clusterIp] = clusterIpsOf(service).flatMap(usable)
  if (clusterIp === undefined || !KEY.test(key)) return []
  const ingress = spec.type === 'LoadBalancer' ? (status.loadBalancer.ingress ?? []) : []
  const ranges = sourceRangesOf(service)
  const cidrs = ranges.flatMap((range) => parseSubnet(range.trim(), family)?.cidr ?? [])
  const { dns } = node
  const isOwnDns =
    dns !== undefined &&
    familyOf(dns.address) === family &&
    isNodeDns(service) &&
    slices.every((slice) => hasLabels(slice.metadata.labels, GATEWAY_ENDPOINTS))
  const shared = {
    family,
    clusterIp,
    externalIps: (spec.externalIPs ?? []).flatMap(usable),
    balancerIps: ingress
      .flatMap(({ ip = '', ipMode }) => (ipMode === 'Proxy' ? [] : ip))
      .flatMap((ip) => (family === 'IPv4' && isLoopbackBalancer(ip) ? ip : usable(ip))),
    sourceRanges: ranges.length === 0 ? undefined : cidrs,
    isInternalLocal: spec.internalTrafficPolicy === 'Local',
    isExternalLocal: spec.externalTrafficPolicy === 'Local',
    affinitySeconds: affinitySecondsOf(service),
  }
  return (spec.ports ?? [])
    .filter(({ port, protocol }) => isPort(port) && PROTOCOLS.has(protocol))
    .map((port) => ({
      ...shared,
      id: `${key}/${port.protocol.toLowerCase()}/${port.port}`,
      protocol: port.protocol.toLowerCase(),
      port: port.port,
      nodePort: isPort(port.nodePort) ? port.nodePort : undefined,
      ...(isAtNodes(service) && placesAt(node, port, family)),
      targets: isOwnDns
        ? [{ ...dns, isLocal: true, isReady: true }]
        : steered(byHints(targetsOf(port, slices, node.name, family), node), node),
    }))
}

/** Where on its machine a node serves a load balancer's port. */
function placesAt(
  { freePorts, addresses, servesEveryAddress }: ServiceProxyNode,
  port: ServicePort,
  family: IpAddressFamily,
): Pick<ProxiedServicePort, 'nodeIps' | 'isAtEveryAddress' | 'isAtLoopback'> {
  if (!freePorts?.has(portName(port))) return {}
  const nodeIps = addresses?.flatMap((address) => usableAddress(address, family))
  if (!servesEveryAddress) return { nodeIps }
  // The agent relays only TCP from the node ports of 127.0.0.1.
  const isRelayed = family === 'IPv4' && port.protocol === 'TCP' && isPort(port.nodePort)
  const isAtLoopback = isRelayed && freePorts.hasOnLoopback(portName(port))
  return { nodeIps, isAtEveryAddress: true, isAtLoopback }
}

/** The key of the Service that a slice belongs to, as the terms of an index. */
export function serviceKeysOf({
  metadata: { namespace, labels },
}: EndpointSlice): readonly string[] {
  const name = labels?.['kubernetes.io/service-name']
  return name === undefined ? [] : [keyOf({ namespace, name })]
}

/** Whether a number is a port. */
export function isPort(port: number | undefined): port is number {
  return isBetweenOneAnd(65_535, port)
}

function sourceRangesOf({ metadata, spec }: Service): readonly string[] {
  if (spec.loadBalancerSourceRanges?.length) return spec.loadBalancerSourceRanges
  const older = metadata.annotations?.[SOURCE_RANGES_ANNOTATION]?.trim()
  return older ? older.split(',') : []
}

function affinitySecondsOf({ spec }: Service): number | undefined {
  if (spec.sessionAffinity !== 'ClientIP') return undefined
  const seconds = spec.sessionAffinityConfig?.clientIP?.timeoutSeconds
  return isBetweenOneAnd(AFFINITY_SECONDS.max, seconds) ? seconds : AFFINITY_SECONDS.usual
}

/** Sorted, so that the order within and among slices changes no rule. */
export function targetsOf(
  { name = '', protocol }: ServicePort,
  slices: readonly EndpointSlice[],
  nodeName: string,
  family: IpAddressFamily,
): TopologyHintedEndpoint[] {
  const targets = new Map<string, TopologyHintedEndpoint>()
  for (const { addressType, ports, endpoints } of slices) {
    const port = ports?.find((each) => each.name === name && each.protocol === protocol)?.port
    if (addressType !== family || !isPort(port)) continue
    for (const { addresses, conditions, hints, nodeName: node } of endpoints ?? []) {
      const [address] = usableAddress(addresses[0] ?? '', family)
      const isReady = conditions.ready !== false
      const isDraining = conditions.terminating === true && conditions.serving !== false
      const key = `${address}:${port}`
      if (address === undefined || !(isReady || isDraining)) continue
      // An endpoint that moves between slices is in both for a while.
      if (targets.get(key)?.isReady === true) continue
      targets.set(key, {
        address,
        port,
        isReady,
        hints,
        isLocal: node ? node === nodeName : undefined,
      })
    }
  }
  return [...targets].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, target]) => target)
}

/** Marks the endpoints of suspected nodes, unless that would leave no ready one. */
function steered(
  targets: readonly ServiceProxyEndpoint[],
  { peerHealth }: ServiceProxyNode,
): readonly ServiceProxyEndpoint[] {
  const marked = targets.map((target) => {
    const steering = peerHealth?.steer(target.address, target.isLocal)
    return steering ? { ...target, steering } : target
  })
  return marked.some(({ isReady, steering }) => isReady && !steering) ? marked : targets
}

/** As in kube-proxy, hints count only if every ready endpoint has one, and one names this place. */
function byHints(
  targets: readonly TopologyHintedEndpoint[],
  { name, zone }: ServiceProxyNode,
): ServiceProxyEndpoint[] {
  const ready = targets.filter(({ isReady }) => isReady)
  const places = [
    ['forNodes', name],
    ['forZones', zone],
  ] as const
  const preferred = places
    .filter(([field]) => ready.every(({ hints }) => hints?.[field]?.length))
    .map(([field, own]) =>
      ready.filter(({ hints }) => hints?.[field]?.some((one) => one.name === own)),
    )
    .find((some) => some.length > 0)
  const near = new Set(preferred ?? targets)
  return targets.map((hinted) => {
    const { hints: _, ...target } = hinted
    return near.has(hinted) ? target : { ...target, isFar: true }
  })
}

/** The address as nft and conntrack print it, so that two spellings are one element. Or none. */
function usableAddress(text: string, family: IpAddressFamily): string[] {
  if (family === 'IPv4') return isIPv4(text) && !SPECIAL_ADDRESS.IPv4.test(text) ? [text] : []
  const address = parseAddress(text)
  const canonical = address?.family === family ? [addressText(address)] : []
  return canonical.filter((one) => !SPECIAL_ADDRESS.IPv6.test(one))
}

function isLoopbackBalancer(ip: string): boolean {
  return isIPv4(ip) && ip.startsWith(LOOPBACK_BALANCER_PREFIX)
}

function isBetweenOneAnd(max: number, value = 0): boolean {
  return Number.isInteger(value) && value >= 1 && value <= max
}
