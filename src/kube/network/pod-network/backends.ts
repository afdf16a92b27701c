import type { IpAddressFamily } from '../../../base/net/addresses.ts'

/** How packets can reach the pods of another node, the cheapest first. */
export const CARRIERS = ['routes', 'vxlan', 'wireguard'] as const

/** `routes` needs both nodes on one link. The tunnels need only UDP, and WireGuard passes NAT. */
export type PodNetworkCarrier = (typeof CARRIERS)[number]

/** A node's setting. With `auto`, each pair of nodes takes the cheapest carrier that works. */
export type PodNetworkBackend = PodNetworkCarrier | 'auto'

/** The link and the UDP port of each tunnel. A host's own WireGuard usually has port 51820. */
export const TUNNELS = {
  vxlan: { link: 'keelson-vxlan', port: 4789 },
  wireguard: { link: 'keelson-wg', port: 51_830 },
} as const

/** Holds the address of the probes, which is the first of the node's subnet. No pod gets that. */
export const PROBE_LINK = 'keelson-probes'

/** The links that an agent may make, besides the pods' bridge. */
export const OWN_LINKS: readonly string[] = [TUNNELS.vxlan.link, TUNNELS.wireguard.link, PROBE_LINK]

/** The UDP port of each carrier's probes and answers. It also numbers their routing table. */
export const PROBE_PORTS = { routes: 10_261, vxlan: 10_262, wireguard: 10_263 } as const

/**
 * The port that sends them all. So no answer is a reply in the eyes of a stateful firewall, and a
 * path counts only if both nodes can open a connection on it.
 */
export const PROBE_SOURCE_PORT = 10_260

/** No link may offer less to IPv6. */
export const IPV6_MTU_MIN = 1280

/** The bytes that a carrier adds to a packet, by the family of the nodes' addresses. */
const OVERHEAD = {
  routes: { IPv4: 0, IPv6: 0 },
  vxlan: { IPv4: 50, IPv6: 70 },
  wireguard: { IPv4: 60, IPv6: 80 },
}

/** The largest packet of a pod that fits a link. `families` are the pods', the primary first. */
export function innerMtu(
  carrier: PodNetworkCarrier,
  linkMtu: number,
  families: readonly IpAddressFamily[],
): number {
  const mtu = linkMtu - OVERHEAD[carrier][families[0] ?? 'IPv4']
  return families.includes('IPv6') ? Math.max(mtu, IPV6_MTU_MIN) : mtu
}

/** Whether the probes steer a backend's routes. For the others they only report. */
export function isSteered(backend: PodNetworkBackend): boolean {
  return backend === 'auto' || backend === 'wireguard'
}
