// Reads and writes the kernel's entries that lead to other nodes.
import { ProgramError } from '../../../os/index.ts'
import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import { query, runBatch } from '../iproute.ts'
import { parseSubnet, type Subnet } from '../subnets.ts'
import {
  CARRIERS,
  PROBE_PORTS,
  PROBE_SOURCE_PORT,
  TUNNELS,
  type PodNetworkCarrier,
} from './backends.ts'
import {
  pathCommands,
  ROUTE_PROTOCOL,
  routeEntry,
  type KernelPathEntries,
  type IprouteRoute,
} from './routes.ts'

/** A neighbour or a forwarding entry, as `ip -json` and `bridge -json` print it. */
type IprouteNeighbourEntry = Readonly<Partial<Record<'dst' | 'lladdr' | 'mac', string>>>
/** A routing rule, as `ip -json` prints it. */
interface IprouteRule extends Partial<Record<'priority' | 'sport' | 'dport' | 'dstlen', number>> {
  readonly dst?: string
  readonly suppress_prefixlen?: number
}

const FAMILY_FLAG = { IPv4: '-4', IPv6: '-6' }
/** After the rules of the probes, and before those that VPNs add. */
const RANGE_PRIORITY = Number(ROUTE_PROTOCOL) + 1
/** systemd-networkd deletes all rules but its own and the kernel's. */
const KEPT = 'protocol kernel'
const VXLAN = TUNNELS.vxlan.link

/** The routes that an agent has made. */
export function readRoutes(families: readonly IpAddressFamily[]): Promise<IprouteRoute[]> {
  return rowsOf(families, 'route', 'show', 'table', 'all', 'proto', ROUTE_PROTOCOL)
}

/** Whether the host can send to any address of a family. */
export async function hasDefaultRoute(family: IpAddressFamily): Promise<boolean> {
  return (await rowsOf([family], 'route', 'show', 'default')).length > 0
}

/** Leaves the entries that are right untouched. Resolves with those that the kernel had. */
export async function writePaths(
  wanted: KernelPathEntries,
  families: readonly IpAddressFamily[],
  hasVxlan: boolean,
): Promise<KernelPathEntries> {
  const [routes, neighbours, forwarding] = await Promise.all([
    readRoutes(families),
    hasVxlan
      ? rowsOf<IprouteNeighbourEntry>(families, 'neigh', 'show', 'dev', VXLAN, 'nud', 'permanent')
      : [],
    hasVxlan ? query<IprouteNeighbourEntry>('bridge', 'fdb', 'show', 'dev', VXLAN) : [],
  ])
  const present = {
    routes: new Map(routes.map(routeEntry)),
    neighbours: new Map(neighbours.map(({ dst = '', lladdr }) => [dst, `lladdr ${lladdr}`])),
    forwarding: new Map(forwarding.map(({ mac = '', dst }) => [mac, `dst ${dst}`])),
  }
  const { ip, bridge } = pathCommands(present, wanted)
  try {
    await runBatch(['bridge'], bridge)
  } finally {
    await runBatch(['ip'], ip)
  }
  return present
}

/**
 * Makes the routing rules of a family those for these carriers and for this range of all pods.
 * Without either, it removes them.
 */
export async function writeRules(
  family: IpAddressFamily,
  probed: readonly PodNetworkCarrier[],
  podRange: Subnet | undefined,
): Promise<void> {
  const rules = await rowsOf<IprouteRule>([family], 'rule', 'show').catch((error: unknown) => {
    // A kernel without policy routing has no rule to remove, and no table but the main one.
    if (probed.length > 0 || !(error instanceof ProgramError)) throw error
  })
  if (rules === undefined) return
  const lines = [...probeRules(rules, probed), ...rangeRules(rules, podRange)]
  await runBatch(['ip', FAMILY_FLAG[family]], lines)
}

/** Each carrier's probes have a table, so a node can try one while its pods use another. */
function probeRules(
  present: readonly IprouteRule[],
  carriers: readonly PodNetworkCarrier[],
): string[] {
  return CARRIERS.flatMap((carrier) => {
    const port = PROBE_PORTS[carrier]
    // The kernel's check of a packet's source looks up the way back, with the ports swapped.
    return [
      [PROBE_SOURCE_PORT, port],
      [port, PROBE_SOURCE_PORT],
    ].flatMap(([from, to]) => {
      const isWanted = carriers.includes(carrier)
      if (isWanted === present.some(({ sport, dport }) => sport === from && dport === to)) return []
      const rule = `ipproto 17 sport ${from} dport ${to} lookup ${port} ${KEPT}`
      return `rule ${isWanted ? 'add' : 'del'} priority ${ROUTE_PROTOCOL} ${rule}`
    })
  })
}

/** A VPN's own table would otherwise take the pods' packets, while the probes still pass. */
function rangeRules(present: readonly IprouteRule[], range: Subnet | undefined): string[] {
  const own = present
    .filter((rule) => rule.priority === RANGE_PRIORITY && rule.suppress_prefixlen === 0 && rule.dst)
    .map(({ dst, dstlen }) => `${dst}/${dstlen}`)
  const isWanted = (cidr: string): boolean => parseSubnet(cidr)?.cidr === range?.cidr
  const line = (verb: string, cidr: string): string =>
    `rule ${verb} priority ${RANGE_PRIORITY} to ${cidr} lookup main suppress_prefixlength 0 ${KEPT}`
  return [
    ...own.filter((cidr) => !isWanted(cidr)).map((cidr) => line('del', cidr)),
    ...(range === undefined || own.some(isWanted) ? [] : [line('add', range.cidr)]),
  ]
}

/** Asks only for the cluster's families, since the kernel may lack IPv6. */
async function rowsOf<Found>(
  families: readonly IpAddressFamily[],
  ...args: string[]
): Promise<Found[]> {
  const lists = families.map((family) => query<Found>('ip', FAMILY_FLAG[family], ...args))
  return (await Promise.all(lists)).flat()
}
