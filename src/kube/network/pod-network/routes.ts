import { createHash } from 'node:crypto'
import { addressText, familyOf } from '../../../base/net/addresses.ts'
import type { Subnet } from '../subnets.ts'
import { innerMtu, isSteered, PROBE_PORTS, TUNNELS, type PodNetworkCarrier } from './backends.ts'
import type { PodNetworkPath } from './paths/choice.ts'
import type { PodNetworkPeer, OwnNodeNetwork } from './peers.ts'

const VXLAN = TUNNELS.vxlan.link
/** Puts the route to the Services after any that the host has for that range. */
const SERVICE_METRIC = 10_700
const LINK_LOCAL = 0xfe80n << 112n

/** Marks our routes, so that a restarted agent finds the stale ones. No routing daemon uses it. */
export const ROUTE_PROTOCOL = '107'

/** Entries of one kernel table: from the words that identify each to the rest of its words. */
export type KernelTableEntries = ReadonlyMap<string, string>

/** The kernel's entries that lead to other nodes. Only `vxlan` has neighbours and forwarding. */
export interface KernelPathEntries {
  readonly routes: KernelTableEntries
  readonly neighbours: KernelTableEntries
  readonly forwarding: KernelTableEntries
}

/** What the kernel needs for one peer. */
export interface PeerNodeRouteSpec {
  readonly peer: PodNetworkPeer
  /** What the pods use. */
  readonly path: PodNetworkPath
  /** What the probes may try. */
  readonly open: readonly PodNetworkCarrier[]
}

/** A route, as `ip -json` prints it. */
export interface IprouteRoute {
  readonly dst: string
  readonly type?: string
  readonly table?: string
  readonly gateway?: string
  readonly dev?: string
  readonly metric?: number
  readonly metrics?: readonly { readonly mtu?: number }[]
}

/** The hardware address of a node's tunnel. Peers compute it, so it need not be published. */
export function tunnelMac(nodeAddress: string): string {
  if (familyOf(nodeAddress) === 'IPv6') {
    // No five bytes of an IPv6 address are sure to differ between nodes.
    const digest = createHash('sha256').update(nodeAddress).digest('hex')
    return `06${digest.slice(0, 10).replace(/../g, ':$&')}`
  }
  const bytes = nodeAddress.split('.').map((byte) => Number(byte).toString(16).padStart(2, '0'))
  return `02:6b:${bytes.join(':')}`
}

/** The entries for these plans. A node with this node's address can have none. */
export function pathsTo(
  self: OwnNodeNetwork,
  all: readonly PeerNodeRouteSpec[],
): KernelPathEntries {
  const plans = all.filter(({ peer }) => peer.address !== self.address)
  const routes = [
    ...plans.flatMap((plan) => podRoutes(self, plan)),
    ...(isSteered(self.backend) ? plans.flatMap((plan) => probeRoutes(self, plan)) : []),
    ...rangeRoutes(self),
  ]
  const neighbours = new Map<string, string>()
  const forwarding = new Map<string, string>()
  for (const { peer } of plans.filter(({ open }) => open.includes('vxlan'))) {
    const mac = tunnelMac(peer.address)
    for (const { subnet } of peer.hops) neighbours.set(tunnelGateway(peer, subnet), `lladdr ${mac}`)
    forwarding.set(mac, `dst ${peer.address}`)
  }
  return { routes: new Map(routes.map(routeEntry)), neighbours, forwarding }
}

function podRoutes(
  self: OwnNodeNetwork,
  { peer, path: { carrier, mtu } }: PeerNodeRouteSpec,
): IprouteRoute[] {
  const families = self.subnets.map(({ family }) => family)
  const isNarrow = isSteered(self.backend) && mtu < innerMtu(carrier, self.mtu, families)
  const metrics = isNarrow ? [{ mtu }] : []
  return routesBy(carrier, peer).map((route) => ({ ...route, metrics }))
}

/** They have no MTU, so that larger packets can be tried. A probe must not reach the main table. */
function probeRoutes(
  { clusters }: OwnNodeNetwork,
  { peer, open }: PeerNodeRouteSpec,
): IprouteRoute[] {
  return open.flatMap((carrier) => {
    const own = routesBy(carrier, { ...peer, hops: peer.hops.slice(0, 1) })
    const routes = [...own, unreachable(clusters[0].cidr)]
    return routes.map((route) => ({ ...route, table: String(PROBE_PORTS[carrier]) }))
  })
}

function rangeRoutes({ backend, clusters, unrouted, uplink: dev }: OwnNodeNetwork): IprouteRoute[] {
  return [
    // Without its link, the default route would carry the pods' packets in plain text.
    ...(backend === 'wireguard' ? clusters.map(({ cidr }) => unreachable(cidr)) : []),
    // The kernel wants a route before it translates the address.
    ...unrouted.flatMap(({ cidr }) => (dev ? { dst: cidr, dev, metric: SERVICE_METRIC } : [])),
  ]
}

function unreachable(dst: string): IprouteRoute {
  return { type: 'unreachable', dst }
}

/**
 * The next hop in the tunnel, which only stands for the peer's hardware address. For IPv6 it is
 * link-local, because Linux 6.18 refuses a gateway that has a route through another link.
 */
function tunnelGateway({ address }: PodNetworkPeer, { family, firstAddress }: Subnet): string {
  if (family === 'IPv4') return firstAddress
  const mac = BigInt(`0x${tunnelMac(address).replaceAll(':', '')}`)
  return addressText({ family, value: LINK_LOCAL + mac })
}

function routesBy(carrier: PodNetworkCarrier, peer: PodNetworkPeer): IprouteRoute[] {
  return peer.hops.flatMap(({ subnet, via }): IprouteRoute | [] => {
    const dst = subnet.cidr
    if (carrier === 'wireguard') return { dst, dev: TUNNELS.wireguard.link }
    if (carrier === 'vxlan') return { dst, gateway: tunnelGateway(peer, subnet), dev: VXLAN }
    return via === undefined ? [] : { dst, gateway: via }
  })
}

/** A route in the words of `ip`, without those that the kernel adds. */
export function routeEntry(route: IprouteRoute): readonly [string, string] {
  const { type, dst, table, gateway, dev, metric, metrics } = route
  const words = (...all: unknown[]): string => all.filter(Boolean).join(' ')
  const key = words(
    type,
    dst,
    table && `table ${table}`,
    metric === SERVICE_METRIC && `metric ${metric}`,
  )
  if (type !== undefined) return [key, '']
  const mtu = metrics?.[0]?.mtu
  const hop = gateway === undefined ? `dev ${dev}` : `via ${gateway}`
  return [key, words(hop, dev === VXLAN && `dev ${VXLAN} onlink`, mtu && `mtu ${mtu}`)]
}

/** The path by which these routes lead pods to a peer. */
export function pathIn(
  routes: readonly IprouteRoute[],
  { hops }: PodNetworkPeer,
): Partial<PodNetworkPath> | undefined {
  const route = routes.find(({ dst, table }) => dst === hops[0]?.subnet.cidr && table === undefined)
  if (route === undefined) return undefined
  const tunnel = (['vxlan', 'wireguard'] as const).find((one) => TUNNELS[one].link === route.dev)
  return { ...route.metrics?.[0], carrier: tunnel ?? 'routes' }
}

/** The input for `ip -batch` and for `bridge -batch` that turns one set of paths into another. */
export function pathCommands(
  present: KernelPathEntries,
  wanted: KernelPathEntries,
): { ip: string[]; bridge: string[] } {
  return {
    ip: [
      ...commands('neigh', `dev ${VXLAN}`, present.neighbours, wanted.neighbours),
      ...commands('route', `proto ${ROUTE_PROTOCOL}`, present.routes, wanted.routes),
    ],
    bridge: commands('fdb', `dev ${VXLAN}`, present.forwarding, wanted.forwarding),
  }
}

/** Whether an entry that was written, and is still wanted, is not present. */
export function hasLost(
  written: KernelPathEntries,
  present: KernelPathEntries,
  wanted: KernelPathEntries,
): boolean {
  return (['routes', 'neighbours', 'forwarding'] as const).some((table) =>
    [...wanted[table]].some(
      ([key, value]) => written[table].get(key) === value && present[table].get(key) !== value,
    ),
  )
}

function commands(
  table: string,
  scope: string,
  present: KernelTableEntries,
  wanted: KernelTableEntries,
): string[] {
  const stale = [...present.keys()].filter((key) => !wanted.has(key))
  const changed = [...wanted].filter(([key, value]) => present.get(key) !== value)
  return [
    ...stale.map((key) => `${table} del ${key} ${scope}`),
    ...changed.map(([key, value]) => `${table} replace ${key} ${value} ${scope}`),
  ]
}
