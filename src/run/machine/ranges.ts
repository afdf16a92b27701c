// The address ranges of pods and Services. They must not hide anything that the host routes.
import { UsageError } from '../../base/index.ts'
import { parseSubnet, type Subnet } from '../../kube/network/ipv4.ts'
import { BRIDGE } from '../../kube/network/pod-network/node-config.ts'
import { ROUTE_PROTOCOL, TUNNEL } from '../../kube/network/pod-network/routes.ts'
import { runProgram, textOrEmpty } from '../../os/index.ts'

/** The values of `--cluster-cidr` and `--service-cluster-ip-range`. */
export interface Ranges {
  readonly pods: string
  readonly services: string
}

/** Addresses that the host uses, and what for, such as `the route to 10.0.0.0/24 on eth0`. */
export interface HostNetwork {
  readonly subnet: Subnet
  readonly use: string
}

/** A route, as `ip -json` prints it. */
type Route = Readonly<Partial<Record<'dst' | 'gateway' | 'dev' | 'protocol' | 'type', string>>>

/** The flag of each range. */
export const RANGE_FLAGS = { pods: 'cluster-cidr', services: 'service-cluster-ip-range' } as const

/** In the order of preference. A /14 has room for 1,024 nodes. */
const CANDIDATES = {
  pods: ['10.244.0.0/14', '10.200.0.0/14', '172.28.0.0/14', '100.124.0.0/14'],
  services: ['10.96.0.0/16', '10.196.0.0/16', '172.27.0.0/16', '100.123.0.0/16'],
}
/** VPNs replace the default route with a few such halves or quarters of all addresses. */
const DEFAULT_ROUTE_SIZE = 1n << 25n

/** What this host routes, and its gateways and resolvers. A node's own routes are left out. */
export async function hostNetworks(): Promise<readonly HostNetwork[]> {
  const json = await runProgram(['ip', '-4', '-json', 'route', 'show', 'table', 'all'])
  const resolvers = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf'].map(textOrEmpty)
  return networksIn(JSON.parse(json || '[]') as Route[], resolvers.join('\n'))
}

/** The networks in a routing table and in the text of a resolv.conf. */
export function networksIn(routes: readonly Route[], resolvConf: string): readonly HostNetwork[] {
  const foreign = routes.filter(({ dev, protocol, type }) => {
    return dev !== BRIDGE && dev !== TUNNEL && protocol !== ROUTE_PROTOCOL && type !== 'broadcast'
  })
  const servers = [...resolvConf.matchAll(/^nameserver\s+(\S+)/gm)]
  return [
    ...foreign.flatMap(({ dst, dev }) => network(dst, `the route to ${dst}`, dev)),
    ...foreign.flatMap(({ gateway, dev }) => network(gateway, `the gateway ${gateway}`, dev)),
    ...servers.flatMap(([, address]) => network(address, `the resolver ${address}`)),
  ]
}

/** The ranges of a new cluster: those given, and free ones for the rest. Throws for a clash. */
export function chooseRanges(given: Partial<Ranges>, host: readonly HostNetwork[]): Ranges {
  const choose = (kind: keyof Ranges, other: string | undefined): string => {
    const taken = [...host, ...network(other, 'the other range')]
    const range = given[kind] ?? CANDIDATES[kind].find((one) => !clashOf(one, taken))
    if (range !== undefined) return range
    const tried = CANDIDATES[kind].join(', ')
    throw new UsageError(`this host routes parts of ${tried}; pass a free --${RANGE_FLAGS[kind]}`)
  }
  const pods = choose('pods', given.services)
  const ranges = { pods, services: choose('services', pods) }
  const [clash] = clashesOf(ranges, host)
  if (clash !== undefined) throw new UsageError(`${clash}; pass another, or leave the flag out`)
  return ranges
}

/** One sentence for each range that overlaps the other or a network of the host. */
export function clashesOf(ranges: Ranges, host: readonly HostNetwork[]): readonly string[] {
  const others = { pods: [], services: network(ranges.pods, `the pods' range ${ranges.pods}`) }
  return (['pods', 'services'] as const).flatMap((kind) => {
    const clash = clashOf(ranges[kind], [...host, ...others[kind]])
    return clash ? `--${RANGE_FLAGS[kind]} ${ranges[kind]} overlaps ${clash.use}` : []
  })
}

function clashOf(cidrs: string, taken: readonly HostNetwork[]): HostNetwork | undefined {
  const own = cidrs.split(',').flatMap((cidr) => parseSubnet(cidr.trim()) ?? [])
  return taken.find(({ subnet }) => {
    return own.some(({ first, last }) => first <= subnet.last && subnet.first <= last)
  })
}

function network(text: string | undefined, use: string, device?: string): readonly HostNetwork[] {
  const subnet = parseSubnet(text?.includes('/') ? text : `${text}/32`)
  if (subnet === undefined || subnet.last - subnet.first + 1n >= DEFAULT_ROUTE_SIZE) return []
  return [{ subnet, use: device === undefined ? use : `${use} on ${device}` }]
}
