// The addresses of a node, and of its DNS, in the families of its cluster.
import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { hostOfUrl, UsageError } from '../../base/index.ts'
import { addressText, familyOf, type IpAddressFamily } from '../../base/net/addresses.ts'
import { parseClusterCidrs } from '../../kube/network/subnets.ts'
import { textOrEmpty } from '../../os/index.ts'
import { NODE_DNS_IP, NODE_DNS_IPV6, type NodeSettings } from '../../kube/settings/node.ts'
import { BRIDGE } from '../../kube/network/pod-network/node-config.ts'

/** The flags of /proc/net/if_inet6 for a temporary, a duplicate and a deprecated address. */
const UNFIT = 0x01 | 0x08 | 0x20

/** The families of the pods' addresses, the primary one first. */
export function podFamilies({
  clusterCidr,
}: Pick<NodeSettings, 'clusterCidr'>): readonly IpAddressFamily[] {
  return parseClusterCidrs(clusterCidr).map(({ family }) => family)
}

/**
 * All addresses of a node whose first is `ip`. The default route stands in for a family that
 * `--node-ip` leaves out. Throws if the pod network would lack one, or could not reach its DNS.
 */
export function nodeAddresses(ip: string, flags: NodeSettings): readonly string[] {
  const given = [ip, ...(flags.nodeIp ?? []).filter((one) => familyOf(one) !== familyOf(ip))]
  if (flags.podNetwork === 'none') return given
  const { clusterCidr, clusterDns, dns } = flags
  const families = podFamilies(flags)
  if (dns && clusterDns !== undefined && !families.includes(familyOf(clusterDns))) {
    throw new UsageError(`pods in ${clusterCidr} cannot reach --cluster-dns ${clusterDns}`)
  }
  if (families.includes('IPv6') && textOrEmpty('/proc/net/if_inet6') === '') {
    throw new Error(`the pods' range ${clusterCidr} needs IPv6, which this machine has turned off`)
  }
  const missing = families.filter((family) => !given.map(familyOf).includes(family))
  const found = missing.map((family) => {
    const address = routedAddress(family)
    if (address !== undefined) return address
    const advice = `pass --node-ip ${ip},ADDRESS`
    throw new Error(
      `pods have an ${family} range, but the machine has no default ${family} route; ${advice}`,
    )
  })
  return [...given, ...found]
}

/** Throws if a new machine lacks an address that its cluster needs. */
export function assertAddresses(ip: string, flags: NodeSettings, servesApi: boolean): void {
  nodeAddresses(ip, flags)
  const [primary] = podFamilies(flags)
  if (!servesApi || familyOf(ip) === primary) return
  // The Service `kubernetes` has only this family, and its endpoints are the members.
  const advice = `pass --node-ip with an ${primary} address first`
  throw new UsageError(`the cluster's first range is ${primary}, but ${ip} is not; ${advice}`)
}

/** Where the agent serves the cluster's DNS: at an IPv4 address, unless pods have none. */
export function nodeDnsAddress(flags: Pick<NodeSettings, 'clusterCidr' | 'clusterDns'>): string {
  return flags.clusterDns ?? (podFamilies(flags).includes('IPv4') ? NODE_DNS_IP : NODE_DNS_IPV6)
}

/** The address of the interface that has a family's default route. */
export function routedAddress(family: IpAddressFamily): string | undefined {
  if (family === 'IPv6') {
    return routedIpv6(textOrEmpty('/proc/net/ipv6_route'), textOrEmpty('/proc/net/if_inet6'))
  }
  const routes = textOrEmpty('/proc/net/route')
  const device = /^(\S+)\t00000000\t(?:\S+\t){5}00000000\t/m.exec(routes)?.[1]
  const all = networkInterfaces()[device ?? '']?.filter((one) => one.family === 'IPv4') ?? []
  // A /32 beside another address is a virtual IP, such as a load balancer's.
  return (all.find(({ cidr }) => !cidr?.endsWith('/32')) ?? all[0])?.address
}

/** The IPv4 address of a host that has just one, apart from those that Keelson has added. */
export function onlyAddress(): string | undefined {
  const all = Object.entries(networkInterfaces())
    .flatMap(([link, addresses = []]) => (link === BRIDGE ? [] : addresses))
    .filter(
      ({ family, internal, cidr }) => family === 'IPv4' && !internal && !cidr?.endsWith('/32'),
    )
  return all.length === 1 ? all[0]?.address : undefined
}

/**
 * The IPv4 address from which this host reaches a server, unless that is on loopback. It sends the
 * server nothing. For IPv6 the kernel may choose an address that changes daily.
 */
export async function addressTowards(url: string): Promise<string | undefined> {
  const socket = createSocket('udp4')
  try {
    const server = await lookup(hostOfUrl(url), 4)
    socket.connect(1, server.address)
    await once(socket, 'connect')
    const { address } = socket.address()
    return address.startsWith('127.') ? undefined : address
  } catch {
    return undefined
  } finally {
    socket.close()
  }
}

/** From the texts of /proc/net/ipv6_route and if_inet6. A temporary address would change daily. */
export function routedIpv6(routes: string, addresses: string): string | undefined {
  // The kernel's own default route, which refuses all, is on loopback.
  const device = /^0{32} 00 .* (?!lo$)(\S+)$/m.exec(routes)?.[1]
  const global = [...addresses.matchAll(/^(\w{32}) \w+ \w+ 00 (\w+) +(\S+)$/gm)]
  const [hex] = global
    .filter(([, , flags = '', name]) => name === device && (parseInt(flags, 16) & UNFIT) === 0)
    .map(([, digits = '']) => digits)
    .toSorted()
  return hex && addressText({ family: 'IPv6', value: BigInt(`0x${hex}`) })
}

/** The family in which Keelson's pod network leads the pods' gateway to the node's DNS. */
export function gatewayDnsFamily(flags: NodeSettings): string {
  return flags.dns && flags.podNetwork !== 'none' ? familyOf(nodeDnsAddress(flags)) : 'none'
}
