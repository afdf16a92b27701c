// Reads and writes the kernel's entries that lead to other nodes.
import { ProgramError } from '../../../os/index.ts'
import type { Family } from '../../api/addresses.ts'
import { query, runBatch } from '../iproute.ts'
import { CARRIERS, PROBE_PORTS, PROBE_SOURCE_PORT, TUNNELS, type Carrier } from './backends.ts'
import { pathCommands, ROUTE_PROTOCOL, routeEntry, type Paths, type Route } from './routes.ts'

/** A neighbour or a forwarding entry, as `ip -json` and `bridge -json` print it. */
type Row = Readonly<Partial<Record<'dst' | 'lladdr' | 'mac', string>>>
type Rule = Readonly<Partial<Record<'sport' | 'dport', number>>>

const FAMILY_FLAG = { IPv4: '-4', IPv6: '-6' }
const VXLAN = TUNNELS.vxlan.link

/** The routes that an agent has made. */
export function readRoutes(families: readonly Family[]): Promise<Route[]> {
  return rowsOf(families, 'route', 'show', 'table', 'all', 'proto', ROUTE_PROTOCOL)
}

/** Whether the host can send to any address of a family. */
export async function hasDefaultRoute(family: Family): Promise<boolean> {
  return (await rowsOf([family], 'route', 'show', 'default')).length > 0
}

/** Leaves the entries that are right untouched. Resolves with those that the kernel had. */
export async function writePaths(
  wanted: Paths,
  families: readonly Family[],
  hasVxlan: boolean,
): Promise<Paths> {
  const [routes, neighbours, forwarding] = await Promise.all([
    readRoutes(families),
    hasVxlan ? rowsOf<Row>(families, 'neigh', 'show', 'dev', VXLAN, 'nud', 'permanent') : [],
    hasVxlan ? query<Row>('bridge', 'fdb', 'show', 'dev', VXLAN) : [],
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
 * Sends the probes of exactly these carriers to their own routing tables. So a node can try one
 * carrier while its pods use another.
 */
export async function writeProbeRules(carriers: readonly Carrier[], family: Family): Promise<void> {
  const rules = await rowsOf<Rule>([family], 'rule', 'show').catch((error: unknown) => {
    // A kernel without policy routing has no rule to remove.
    if (carriers.length > 0 || !(error instanceof ProgramError)) throw error
    return []
  })
  const lines = CARRIERS.flatMap((carrier) => {
    const port = PROBE_PORTS[carrier]
    // The kernel's check of a packet's source looks up the way back, with the ports swapped.
    return [
      [PROBE_SOURCE_PORT, port],
      [port, PROBE_SOURCE_PORT],
    ].flatMap(([from, to]) => {
      const isWanted = carriers.includes(carrier)
      if (isWanted === rules.some(({ sport, dport }) => sport === from && dport === to)) return []
      // systemd-networkd deletes all rules but its own and the kernel's.
      const rule = `ipproto 17 sport ${from} dport ${to} lookup ${port} protocol kernel`
      return `rule ${isWanted ? 'add' : 'del'} priority ${ROUTE_PROTOCOL} ${rule}`
    })
  })
  await runBatch(['ip', FAMILY_FLAG[family]], lines)
}

/** Asks only for the cluster's families, since the kernel may lack IPv6. */
async function rowsOf<Found>(families: readonly Family[], ...args: string[]): Promise<Found[]> {
  const lists = families.map((family) => query<Found>('ip', FAMILY_FLAG[family], ...args))
  return (await Promise.all(lists)).flat()
}
