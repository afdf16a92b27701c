// The address ranges of pods and Services. They must not hide anything that the host routes.
import { UsageError } from '../../base/index.ts'
import { ADDRESS_BITS, familyOf, type IpAddressFamily } from '../../base/net/addresses.ts'
import {
  contains,
  parseClusterCidrs,
  parseSubnet,
  type Subnet,
} from '../../kube/network/subnets.ts'
import { BRIDGE } from '../../kube/network/pod-network/node-config.ts'
import { ROUTE_PROTOCOL } from '../../kube/network/pod-network/routes.ts'
import { runProgram, textOrEmpty } from '../../os/index.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import { OWN_LINKS } from '../../kube/network/pod-network/backends.ts'

/** The values of `--cluster-cidr` and `--service-cluster-ip-range`: one CIDR, or two. */
export interface ClusterCidrRanges {
  readonly pods: string
  readonly services: string
}

/** Addresses that the host uses, and what for, such as `the route to 10.0.0.0/24 on eth0`. */
export interface HostSubnetInUse {
  readonly subnet: Subnet
  readonly use: string
}

/** A route, as `ip -json` prints it. */
type HostIpRoute = Readonly<
  Partial<Record<'dst' | 'gateway' | 'dev' | 'protocol' | 'type', string>>
>

/** The flag of each range. */
export const RANGE_FLAGS = { pods: 'cluster-cidr', services: 'service-cluster-ip-range' } as const

/** In the order of preference. A /14 and a /54 have room for 1,024 nodes. */
const CANDIDATES = {
  IPv4: {
    pods: ['10.244.0.0/14', '10.200.0.0/14', '172.28.0.0/14', '100.124.0.0/14'],
    services: ['10.96.0.0/16', '10.196.0.0/16', '172.27.0.0/16', '100.123.0.0/16'],
  },
  IPv6: {
    pods: ['fd00:10:244::/54', 'fd6b:6565:6c73:400::/54'],
    services: ['fd00:10:96::/112', 'fd6b:6565:6c73:96::/112'],
  },
}
/** VPNs replace the default route with a few such halves or quarters of all addresses. */
const DEFAULT_ROUTE_PREFIX_MAX = 7

/** The ranges that these settings name. */
export function givenRanges(given: GivenSettingTexts): Partial<ClusterCidrRanges> {
  const pods = given[RANGE_FLAGS.pods]?.at(-1)
  const services = given[RANGE_FLAGS.services]?.at(-1)
  return { ...(pods !== undefined && { pods }), ...(services !== undefined && { services }) }
}

/** The settings that name these ranges. */
export function rangesGiven({ pods, services }: ClusterCidrRanges): GivenSettingTexts {
  return { [RANGE_FLAGS.pods]: [pods], [RANGE_FLAGS.services]: [services] }
}

/** Rejects if a range of a cluster overlaps what this host routes. */
export async function assertFree(ranges: ClusterCidrRanges): Promise<void> {
  const [clash] = clashesOf(ranges, await hostNetworks())
  if (clash === undefined) return
  throw new Error(`the cluster's ${clash}, which this machine would no longer reach`)
}

/** What this host routes, and its gateways and resolvers. A node's own routes are left out. */
export async function hostNetworks(): Promise<readonly HostSubnetInUse[]> {
  // With `table all` and no family, `ip` lists those that the kernel has.
  const json = await runProgram(['ip', '-json', 'route', 'show', 'table', 'all'])
  const resolvers = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf'].map(textOrEmpty)
  return networksIn(JSON.parse(json || '[]') as HostIpRoute[], resolvers.join('\n'))
}

/** The networks in a routing table and in the text of a resolv.conf. */
export function networksIn(
  routes: readonly HostIpRoute[],
  resolvConf: string,
): readonly HostSubnetInUse[] {
  const foreign = routes.filter(({ dev, protocol, type }) => {
    const isOwn = [BRIDGE, ...OWN_LINKS].includes(dev ?? '') || protocol === ROUTE_PROTOCOL
    // A `throw` route only says that its table has no route there.
    return !isOwn && type !== 'broadcast' && type !== 'throw'
  })
  const servers = [...resolvConf.matchAll(/^nameserver\s+(\S+)/gm)]
  return [
    ...foreign.flatMap(({ dst, dev }) => network(dst, `the route to ${dst}`, dev)),
    ...foreign.flatMap(({ gateway, dev }) => network(gateway, `the gateway ${gateway}`, dev)),
    ...servers.flatMap(([, address]) => network(address, `the resolver ${address}`)),
  ]
}

/** The families of a new cluster, the primary one first. Throws if its two ranges disagree. */
export function familiesOf({
  pods,
  services,
}: Partial<ClusterCidrRanges>): readonly IpAddressFamily[] {
  const [first = ['IPv4' as const], second = first] = [pods, services].flatMap((cidrs) =>
    cidrs === undefined ? [] : [cidrs.split(',').map(familyOf)],
  )
  if (first.join() === second.join()) return first
  const flags = `--${RANGE_FLAGS.pods} ${pods} and --${RANGE_FLAGS.services} ${services}`
  throw new UsageError(`${flags} must have the same IP families, in the same order`)
}

/** The family of the Service `kubernetes`, and so of the API servers' addresses. */
export function primaryFamily({ services }: ClusterCidrRanges): IpAddressFamily {
  return familyOf(services.split(',')[0] ?? '')
}

/** Whether the pod range `now` holds all of `before`. A node cannot gain or lose a family. */
export function widens(now: string, before: string): boolean {
  const inner = parseClusterCidrs(before)
  const outer = parseClusterCidrs(now)
  return (
    inner.length === outer.length &&
    outer.every((range, at) => inner[at] !== undefined && contains(range, inner[at]))
  )
}

/**
 * The ranges of `now` that a running cluster cannot change to. Pods and Services keep their
 * addresses, and the API's certificate names the first address of the Services' range.
 */
export function unfitRanges(
  now: ClusterCidrRanges,
  before: ClusterCidrRanges,
): readonly (keyof ClusterCidrRanges)[] {
  const outers = subnetsIn(now.services)
  const inners = subnetsIn(before.services)
  const fits = {
    pods: widens(now.pods, before.pods),
    services:
      outers[0]?.first === inners[0]?.first &&
      inners.every((inner) => outers.some((outer) => contains(outer, inner))),
  }
  return (['pods', 'services'] as const).filter((kind) => !fits[kind])
}

/**
 * The ranges of a new cluster: those given, and free ones for the rest, of which the `preferred`
 * come first. Throws for a clash.
 */
export function chooseRanges(
  given: Partial<ClusterCidrRanges>,
  host: readonly HostSubnetInUse[],
  preferred?: Readonly<Record<IpAddressFamily, ClusterCidrRanges>>,
): ClusterCidrRanges {
  const families = familiesOf(given)
  const choose = (kind: keyof ClusterCidrRanges, other: string | undefined): string => {
    const taken = [...host, ...network(other, 'the other range')]
    const free = (family: IpAddressFamily): string => {
      const all = [preferred?.[family][kind] ?? [], CANDIDATES[family][kind]].flat()
      const range = all.find((one) => !clashOf(one, taken))
      if (range !== undefined) return range
      const tried = all.join(', ')
      throw new UsageError(
        `this host already has routes that overlap ${tried}; ` +
          `pass an unused range with --${RANGE_FLAGS[kind]}`,
      )
    }
    return given[kind] ?? families.map(free).join()
  }
  const pods = choose('pods', given.services)
  const ranges = { pods, services: choose('services', pods) }
  const [clash] = clashesOf(ranges, host)
  if (clash !== undefined)
    throw new UsageError(`${clash}; pass another range, or leave the flag out`)
  return ranges
}

/** The given ranges, and those of `--like` for the rest. Throws if the host uses one of those. */
export function withRangesLike(
  likeness: { readonly name: string; readonly ranges: ClusterCidrRanges } | undefined,
  given: Partial<ClusterCidrRanges>,
  host: readonly HostSubnetInUse[],
): Partial<ClusterCidrRanges> {
  if (likeness === undefined) return given
  for (const kind of ['pods', 'services'] as const) {
    const range = likeness.ranges[kind]
    const clash = given[kind] === undefined ? clashOf(range, host) : undefined
    if (clash === undefined) continue
    throw new UsageError(
      `the range ${range} of ${likeness.name} overlaps ${clash.use}; ` +
        `stop the program that uses it, or pass another --${RANGE_FLAGS[kind]}`,
    )
  }
  return { ...likeness.ranges, ...given }
}

/** One sentence for each range that overlaps the other or a network of the host. */
export function clashesOf(
  ranges: ClusterCidrRanges,
  host: readonly HostSubnetInUse[],
): readonly string[] {
  const others = { pods: [], services: network(ranges.pods, `the pods' range ${ranges.pods}`) }
  return (['pods', 'services'] as const).flatMap((kind) => {
    const clash = clashOf(ranges[kind], [...host, ...others[kind]])
    return clash ? `--${RANGE_FLAGS[kind]} ${ranges[kind]} overlaps ${clash.use}` : []
  })
}

function subnetsIn(cidrs: string): readonly Subnet[] {
  return cidrs.split(',').flatMap((cidr) => parseSubnet(cidr.trim()) ?? [])
}

function clashOf(cidrs: string, taken: readonly HostSubnetInUse[]): HostSubnetInUse | undefined {
  const own = subnetsIn(cidrs)
  // Of two CIDRs that overlap, one holds the other.
  return taken.find(({ subnet }) =>
    own.some((one) => contains(one, subnet) || contains(subnet, one)),
  )
}

function network(
  texts: string | undefined,
  use: string,
  device?: string,
): readonly HostSubnetInUse[] {
  return (texts?.split(',') ?? []).flatMap((text) => {
    const [address = '', length = ADDRESS_BITS[familyOf(text)]] = text.trim().split('/')
    const subnet = parseSubnet(`${address}/${length}`)
    if (subnet === undefined || Number(length) <= DEFAULT_ROUTE_PREFIX_MAX) return []
    return { subnet, use: device === undefined ? use : `${use} on ${device}` }
  })
}
