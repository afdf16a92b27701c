import { runProgram } from '../../../os/index.ts'
import { addressText } from '../../api/addresses.ts'
import { wiredSandboxes } from './cni-cache.ts'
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

/** A device, as `ip -json address` prints it. */
interface Link {
  readonly ifname: string
  readonly mtu: number
  readonly flags: readonly string[]
  readonly master?: string
  readonly address?: string
  readonly addr_info: readonly { readonly local?: string }[]
}

/** A route, a neighbour or a forwarding entry, as `ip -json` and `bridge -json` print it. */
type Row = Readonly<Partial<Record<'dst' | 'gateway' | 'dev' | 'lladdr' | 'mac', string>>>

/** The outer IP, UDP and VXLAN headers, and the inner Ethernet header. */
const TUNNEL_OVERHEAD = 50
const ETHERNET_MTU = 1500

const OWN_LINK = new RegExp(`^\\[LINK\\](Deleted )?\\d+: (${BRIDGE}|${TUNNEL}):`)
const IPV4_CHANGE = /^\[(ROUTE|ADDR)\].*\d+\.\d+\.\d+\.\d+/

/**
 * Whether a line of `ip monitor label` can concern the links or the paths. Any IPv4 route can: the
 * kernel silently drops ours when their link goes down, and they can return only after the link's.
 */
export function concernsPodNetwork(event: string): boolean {
  if (event.startsWith('[NEIGH]')) return event.includes(TUNNEL)
  return OWN_LINK.test(event) || IPV4_CHANGE.test(event)
}

/**
 * Makes or removes the tunnel, as the backend needs it, and mends the bridge. Resolves with the
 * MTU for pods, and the links that it has changed. A link that is right causes no event.
 */
export async function prepareLinks(
  self: Peer,
  backend: Backend,
): Promise<{ readonly mtu: number; readonly changed: readonly string[] }> {
  const links = await query<Link>('ip', 'address', 'show')
  // The address may be on loopback or behind NAT. Then the MTU of the path is not known.
  const uplink = links.find((link) => link.ifname !== 'lo' && hasAddress(link, self.address))
  const mtu = (uplink?.mtu ?? ETHERNET_MTU) - (backend === 'vxlan' ? TUNNEL_OVERHEAD : 0)
  const tunnel = links.find(({ ifname }) => ifname === TUNNEL)
  const removal = tunnel === undefined ? [] : [`link del ${TUNNEL}`]
  const commands = {
    [TUNNEL]: backend === 'vxlan' ? tunnelCommands(self, tunnel, uplink, mtu) : removal,
    [BRIDGE]: await bridgeCommands(self, links, mtu),
  }
  await runBatch('ip', Object.values(commands).flat())
  const changed = Object.entries(commands).flatMap(([name, lines]) =>
    lines.length > 0 ? name : [],
  )
  return { mtu, changed }
}

function tunnelCommands(
  self: Peer,
  tunnel: Link | undefined,
  uplink: Link | undefined,
  mtu: number,
): string[] {
  const mac = tunnelMac(self.address)
  const { firstAddress } = self.subnet
  const setUp = `link set ${TUNNEL} mtu ${mtu} up`
  if (tunnel?.address === mac && hasAddress(tunnel, firstAddress)) {
    return tunnel.mtu === mtu && tunnel.flags.includes('UP') ? [] : [setUp]
  }
  const local = uplink === undefined ? '' : `local ${self.address}`
  return [
    ...(tunnel === undefined ? [] : [`link del ${TUNNEL}`]),
    `link add ${TUNNEL} address ${mac} type vxlan id 1 ${local} dstport ${TUNNEL_PORT} nolearning`,
    `address replace ${firstAddress}/32 dev ${TUNNEL}`,
    setUp,
  ]
}

/** The bridge plugin makes the bridge for the next pod, but does not mend it for those that run. */
async function bridgeCommands(
  { subnet }: Peer,
  links: readonly Link[],
  mtu: number,
): Promise<string[]> {
  const unplugged = links.filter(({ ifname, master }) => ifname.startsWith('veth') && !master)
  const bridge = links.find(({ ifname }) => ifname === BRIDGE)
  const gateway = addressText({ family: 'IPv4', value: subnet.first + 1n })
  const isSound = bridge?.flags.includes('UP') === true && hasAddress(bridge, gateway)
  if (isSound && unplugged.length === 0) return []
  const interfaces = (await wiredSandboxes()).flatMap(({ result }) => result.interfaces)
  const isWired = ({ ifname }: Link): boolean =>
    ifname.startsWith('veth') && interfaces.some(({ name }) => name === ifname)
  if (!links.some(isWired)) return []
  // Pods remember the hardware address of their gateway.
  const mac = interfaces.find(({ name }) => name === BRIDGE)?.mac
  const address = `address replace ${gateway}/${subnet.cidr.split('/')[1]} brd + dev ${BRIDGE}`
  return [
    ...(bridge ? [] : [`link add ${BRIDGE} ${mac ? `address ${mac}` : ''} mtu ${mtu} type bridge`]),
    ...(isSound ? [] : [address, `link set ${BRIDGE} up`]),
    ...unplugged
      .filter(isWired)
      .flatMap(({ ifname }) => [
        `link set ${ifname} master ${BRIDGE}`,
        `link set ${ifname} type bridge_slave hairpin on`,
      ]),
  ]
}

function hasAddress(link: Link, address: string): boolean {
  return link.addr_info.some(({ local }) => local === address)
}

/**
 * Makes the kernel's paths lead to exactly these peers. Entries that are right stay untouched.
 * Resolves with the peers whose path was not complete.
 */
export async function routeTo(peers: readonly Peer[], backend: Backend): Promise<Peer[]> {
  const present = await readPaths(backend)
  const { ip, bridge } = pathCommands(present, pathsTo(peers, backend))
  try {
    await runBatch('bridge', bridge)
  } finally {
    await runBatch('ip', ip)
  }
  return peers.filter((peer) => !hasPaths(present, pathsTo([peer], backend)))
}

async function readPaths(backend: Backend): Promise<Paths> {
  const hasTunnel = backend === 'vxlan'
  const [routes, neighbours, forwarding] = await Promise.all([
    query<Row>('ip', '-4', 'route', 'show', 'proto', ROUTE_PROTOCOL),
    hasTunnel ? query<Row>('ip', '-4', 'neigh', 'show', 'dev', TUNNEL, 'nud', 'permanent') : [],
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

async function query<Item>(program: string, ...args: string[]): Promise<Item[]> {
  return JSON.parse((await runProgram([program, '-json', ...args])) || '[]') as Item[]
}

/** A line that fails does not stop the later ones, so one unreachable node blocks no other. */
async function runBatch(program: string, lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return
  await runProgram([program, '-force', '-batch', '-'], { input: `${lines.join('\n')}\n` })
}
