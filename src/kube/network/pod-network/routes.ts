import { createHash } from 'node:crypto'
import { familyOf } from '../../api/addresses.ts'
import type { Peer } from './peers.ts'

/** How packets reach other nodes: `routes` needs all nodes on one link, `vxlan` only UDP. */
export type Backend = 'routes' | 'vxlan'

/** The name of the VXLAN device. */
export const TUNNEL = 'keelson-vxlan'

/** The UDP port of VXLAN. */
export const TUNNEL_PORT = 4789

/** Marks our routes, so that a restarted agent finds the stale ones. No routing daemon uses it. */
export const ROUTE_PROTOCOL = '107'

/** Entries of one kernel table: from the words that identify each to the rest of its words. */
export type Entries = ReadonlyMap<string, string>

/** The kernel's entries that lead to other nodes. Only `vxlan` has neighbours and forwarding. */
export interface Paths {
  readonly routes: Entries
  readonly neighbours: Entries
  readonly forwarding: Entries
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

/** The paths to the peers. A tunnel has the first address of its subnet, which no pod gets. */
export function pathsTo(peers: readonly Peer[], backend: Backend): Paths {
  const routes = new Map<string, string>()
  const neighbours = new Map<string, string>()
  const forwarding = new Map<string, string>()
  for (const { address, subnet } of peers) {
    if (backend === 'routes') {
      routes.set(subnet.cidr, `via ${address}`)
      continue
    }
    routes.set(subnet.cidr, `via ${subnet.firstAddress} dev ${TUNNEL} onlink`)
    neighbours.set(subnet.firstAddress, `lladdr ${tunnelMac(address)}`)
    forwarding.set(tunnelMac(address), `dst ${address}`)
  }
  return { routes, neighbours, forwarding }
}

/** The input for `ip -batch` and for `bridge -batch` that turns one set of paths into another. */
export function pathCommands(present: Paths, wanted: Paths): { ip: string[]; bridge: string[] } {
  return {
    ip: [
      ...commands('neigh', `dev ${TUNNEL}`, present.neighbours, wanted.neighbours),
      ...commands('route', `proto ${ROUTE_PROTOCOL}`, present.routes, wanted.routes),
    ],
    bridge: commands('fdb', `dev ${TUNNEL}`, present.forwarding, wanted.forwarding),
  }
}

/** Whether every wanted entry is present. */
export function hasPaths(present: Paths, wanted: Paths): boolean {
  return (['routes', 'neighbours', 'forwarding'] as const).every((table) =>
    [...wanted[table]].every(([key, value]) => present[table].get(key) === value),
  )
}

function commands(table: string, scope: string, present: Entries, wanted: Entries): string[] {
  const stale = [...present.keys()].filter((key) => !wanted.has(key))
  const changed = [...wanted].filter(([key, value]) => present.get(key) !== value)
  return [
    ...stale.map((key) => `${table} del ${key} ${scope}`),
    ...changed.map(([key, value]) => `${table} replace ${key} ${value} ${scope}`),
  ]
}
