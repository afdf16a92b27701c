import { runProgram } from '../../../os/index.ts'
import { ADDRESS_BITS, addressText, familyOf, type Family } from '../../api/addresses.ts'
import { hasAddress, listLinks, query, type Link } from '../iproute.ts'
import type { Subnet } from '../subnets.ts'
import { wiredSandboxes, type WiredSandbox } from './cni-cache.ts'
import { BRIDGE } from './node-config.ts'
import type { Peer } from './peers.ts'
import {
  hasPaths,
  pathCommands,
  pathsTo,
  ROUTE_PROTOCOL,
  TUNNEL,
  TUNNEL_PORT,
  tunnelMac,
} from './routes.ts'
import type { Backend, Paths } from './routes.ts'

/** This node: its address of the primary family, which the tunnel uses, and its pods' subnets. */
export interface Self {
  readonly address: string
  readonly subnets: readonly Subnet[]
}

/** A route, a neighbour or a forwarding entry, as `ip -json` and `bridge -json` print it. */
type Row = Readonly<Partial<Record<'dst' | 'gateway' | 'dev' | 'lladdr' | 'mac', string>>>

/** The outer IP, UDP and VXLAN headers, and the inner Ethernet header. */
const TUNNEL_OVERHEAD = { IPv4: 50, IPv6: 70 }
const ETHERNET_MTU = 1500

const OWN_LINK = new RegExp(`^\\[LINK\\](Deleted )?\\d+: (${BRIDGE}|${TUNNEL}):`)
const CHANGE = {
  IPv4: /^\[(ROUTE|ADDR)\].*\d+\.\d+\.\d+\.\d+/,
  // Each pod's veth brings link-local and multicast routes, which lead to no node.
  IPv6: /^\[(ROUTE|ADDR)\](?!.* (dev )?veth).*[\da-f]:[\da-f]*:/,
}
const FAMILY_FLAG = { IPv4: '-4', IPv6: '-6' }

/**
 * Whether a line of `ip monitor label` can concern the links or the paths. Any route can: the
 * kernel silently drops ours when their link goes down, and they can return only after the link's.
 */
export function concernsPodNetwork(event: string, families: readonly Family[]): boolean {
  if (event.startsWith('[NEIGH]')) return event.includes(TUNNEL)
  return OWN_LINK.test(event) || families.some((family) => CHANGE[family].test(event))
}

/**
 * Makes or removes the tunnel, as the backend needs it, and mends the bridge. Resolves with the
 * MTU for pods, and the links that it has changed. A link that is right causes no event.
 */
export async function prepareLinks(
  self: Self,
  backend: Backend,
): Promise<{ readonly mtu: number; readonly changed: readonly string[] }> {
  // In the other order, a pod that is wired between the two reads would look unplugged.
  const sandboxes = await wiredSandboxes()
  const links = await listLinks()
  // The address may be on loopback or behind NAT. Then the MTU of the path is not known.
  const uplink = links.find((link) => link.ifname !== 'lo' && hasAddress(link, self.address))
  const overhead = backend === 'vxlan' ? TUNNEL_OVERHEAD[familyOf(self.address)] : 0
  const mtu = (uplink?.mtu ?? ETHERNET_MTU) - overhead
  const tunnel = links.find(({ ifname }) => ifname === TUNNEL)
  const removal = tunnel === undefined ? [] : [`link del ${TUNNEL}`]
  const commands = {
    [TUNNEL]: backend === 'vxlan' ? tunnelCommands(self, tunnel, uplink, mtu) : removal,
    [BRIDGE]: bridgeCommands(self, links, sandboxes, mtu),
  }
  await runBatch('ip', Object.values(commands).flat())
  const changed = Object.entries(commands).flatMap(([name, lines]) =>
    lines.length > 0 ? name : [],
  )
  return { mtu, changed }
}

function tunnelCommands(
  self: Self,
  tunnel: Link | undefined,
  uplink: Link | undefined,
  mtu: number,
): string[] {
  const mac = tunnelMac(self.address)
  const setUp = `link set ${TUNNEL} mtu ${mtu} up`
  if (
    tunnel?.address === mac &&
    self.subnets.every((one) => hasAddress(tunnel, one.firstAddress))
  ) {
    return tunnel.mtu === mtu && tunnel.flags.includes('UP') ? [] : [setUp]
  }
  // The kernel takes the tunnel's family from this address, and IPv4 without one.
  const unbound = familyOf(self.address) === 'IPv6' ? 'local ::' : ''
  const local = uplink === undefined ? unbound : `local ${self.address}`
  return [
    ...(tunnel === undefined ? [] : [`link del ${TUNNEL}`]),
    `link add ${TUNNEL} address ${mac} type vxlan id 1 ${local} dstport ${TUNNEL_PORT} nolearning`,
    ...self.subnets.map(({ family, firstAddress }) => {
      const flags = family === 'IPv6' ? ' nodad' : ''
      return `address replace ${firstAddress}/${ADDRESS_BITS[family]} dev ${TUNNEL}${flags}`
    }),
    setUp,
  ]
}

/** The bridge plugin makes the bridge for the next pod, but does not mend it for those that run. */
function bridgeCommands(
  { subnets }: Self,
  links: readonly Link[],
  sandboxes: readonly WiredSandbox[],
  mtu: number,
): string[] {
  const unplugged = links.filter(({ ifname, master }) => ifname.startsWith('veth') && !master)
  const bridge = links.find(({ ifname }) => ifname === BRIDGE)
  const isSound =
    bridge?.flags.includes('UP') === true &&
    subnets.every((one) => hasAddress(bridge, gatewayOf(one)))
  if (isSound && unplugged.length === 0) return []
  const interfaces = sandboxes.flatMap(({ result }) => result.interfaces)
  const isWired = ({ ifname }: Link): boolean =>
    ifname.startsWith('veth') && interfaces.some(({ name }) => name === ifname)
  if (!links.some(isWired)) return []
  // Pods remember the hardware address of their gateway.
  const mac = interfaces.find(({ name }) => name === BRIDGE)?.mac
  const addresses = subnets.map((subnet) => {
    const flags = subnet.family === 'IPv6' ? 'nodad' : 'brd +'
    return `address replace ${gatewayOf(subnet)}/${subnet.cidr.split('/')[1]} ${flags} dev ${BRIDGE}`
  })
  return [
    ...(bridge ? [] : [`link add ${BRIDGE} ${mac ? `address ${mac}` : ''} mtu ${mtu} type bridge`]),
    ...(isSound ? [] : [...addresses, `link set ${BRIDGE} up`]),
    ...unplugged
      .filter(isWired)
      .flatMap(({ ifname }) => [
        `link set ${ifname} master ${BRIDGE}`,
        `link set ${ifname} type bridge_slave hairpin on`,
      ]),
  ]
}

function gatewayOf({ family, first }: Subnet): string {
  return addressText({ family, value: first + 1n })
}

/**
 * Makes the kernel's paths lead to exactly these peers. Entries that are right stay untouched.
 * Resolves with the peers whose path was not complete.
 */
export async function routeTo(
  peers: readonly Peer[],
  backend: Backend,
  families: readonly Family[],
): Promise<Peer[]> {
  const present = await readPaths(backend, families)
  const { ip, bridge } = pathCommands(present, pathsTo(peers, backend))
  try {
    await runBatch('bridge', bridge)
  } finally {
    await runBatch('ip', ip)
  }
  return peers.filter((peer) => !hasPaths(present, pathsTo([peer], backend)))
}

/** Asks only for the cluster's families, since the kernel may lack IPv6. */
async function readPaths(backend: Backend, families: readonly Family[]): Promise<Paths> {
  const rows = async (...args: string[]): Promise<Row[]> => {
    const lists = families.map((family) => query<Row>('ip', FAMILY_FLAG[family], ...args))
    return (await Promise.all(lists)).flat()
  }
  const hasTunnel = backend === 'vxlan'
  const [routes, neighbours, forwarding] = await Promise.all([
    rows('route', 'show', 'proto', ROUTE_PROTOCOL),
    hasTunnel ? rows('neigh', 'show', 'dev', TUNNEL, 'nud', 'permanent') : [],
    hasTunnel ? query<Row>('bridge', 'fdb', 'show', 'dev', TUNNEL) : [],
  ])
  const nextHop = ({ gateway, dev }: Row): string =>
    dev === TUNNEL ? `via ${gateway} dev ${TUNNEL} onlink` : `via ${gateway}`
  return {
    routes: new Map(routes.map((route) => [route.dst ?? '', nextHop(route)])),
    neighbours: new Map(neighbours.map(({ dst = '', lladdr }) => [dst, `lladdr ${lladdr}`])),
    forwarding: new Map(forwarding.map(({ mac = '', dst }) => [mac, `dst ${dst}`])),
  }
}

/** A line that fails does not stop the later ones, so one unreachable node blocks no other. */
async function runBatch(program: string, lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return
  await runProgram([program, '-force', '-batch', '-'], { input: `${lines.join('\n')}\n` })
}
