import {
  ADDRESS_BITS,
  addressText,
  familyOf,
  type IpAddressFamily,
} from '../../../base/net/addresses.ts'
import { isOfHeldAddress } from '../host/lan-address.ts'
import { hasAddress, runBatch, type IprouteLink } from '../iproute.ts'
import { parseSubnet, type Subnet } from '../subnets.ts'
import { innerMtu, OWN_LINKS, PROBE_LINK, PROBE_PORTS, TUNNELS } from './backends.ts'
import type { CniCachedSandbox } from './cni-cache.ts'
import { BRIDGE } from './node-config.ts'
import type { OwnNodeNetwork } from './peers.ts'
import { tunnelMac } from './routes.ts'
import { addWireguardLink } from './wireguard.ts'

const ETHERNET_MTU = 1500
/** The largest IP packet. */
const MTU_MAX = 65_535

const OWN_LINK = new RegExp(`^\\[LINK\\](Deleted )?\\d+: (${[BRIDGE, ...OWN_LINKS].join('|')}):`)
const LOST_BRIDGE = new RegExp(`^\\[LINK\\]Deleted \\d+: ${BRIDGE}:`)
const LOST_RULE = new RegExp(`^\\[RULE\\]Deleted .* (${Object.values(PROBE_PORTS).join('|')})\\b`)
const CHANGE = {
  IPv4: /^\[(ROUTE|ADDR)\].*\d+\.\d+\.\d+\.\d+/,
  // Each pod's veth brings link-local and multicast routes, which lead to no node.
  IPv6: /^\[(ROUTE|ADDR)\](?!.* (dev )?veth).*[\da-f]:[\da-f]*:/,
}

/**
 * Whether a line of `ip monitor label` can concern the links or the paths. Any route can: the
 * kernel silently drops ours when their link goes down, and they can return only after the link's.
 */
export function concernsPodNetwork(event: string, families: readonly IpAddressFamily[]): boolean {
  if (event.startsWith('[NEIGH]')) return event.includes(TUNNELS.vxlan.link)
  if (LOST_RULE.test(event)) return true
  // The holder of the API's address renews it every second.
  if (isOfHeldAddress(event)) return false
  return OWN_LINK.test(event) || families.some((family) => CHANGE[family].test(event))
}

/** Whether a line of `ip monitor label` says that the bridge is gone. */
export function deletesBridge(event: string): boolean {
  return LOST_BRIDGE.test(event)
}

/** What the host's links say about a node with this address. */
export function uplinkFacts(
  address: string,
  links: readonly IprouteLink[],
): Pick<OwnNodeNetwork, 'uplink' | 'mtu' | 'networks'> {
  const outer = links.filter(({ ifname }) => !['lo', BRIDGE, ...OWN_LINKS].includes(ifname))
  const uplink = outer.find((link) => hasAddress(link, address))
  const networks = outer
    .flatMap((link) => link.addr_info)
    .flatMap(({ local, prefixlen }) => parseSubnet(`${local}/${prefixlen}`) ?? [])
  return { uplink: uplink?.ifname, mtu: Math.min(uplink?.mtu ?? ETHERNET_MTU, MTU_MAX), networks }
}

/** The MTU of the pods' links. With `auto` the routes narrow it for each peer. */
export function podMtu({ backend, mtu, subnets }: OwnNodeNetwork): number {
  const families = subnets.map(({ family }) => family)
  return backend === 'auto' ? mtu : innerMtu(backend, mtu, families)
}

/**
 * Makes, mends or removes one of the agent's own links. Resolves with whether it had to. A link
 * that is right causes no event.
 */
export async function keepLink(
  name: string,
  isWanted: boolean,
  self: OwnNodeNetwork,
  links: readonly IprouteLink[],
): Promise<boolean> {
  const link = links.find(({ ifname }) => ifname === name)
  const isVxlan = name === TUNNELS.vxlan.link
  const isKept =
    isWanted &&
    link !== undefined &&
    (!isVxlan || link.address === tunnelMac(self.address)) &&
    self.subnets.every(({ firstAddress }) => hasAddress(link, firstAddress))
  if (link !== undefined && !isKept) await runBatch(['ip'], [`link del ${name}`])
  if (!isWanted) return link !== undefined
  const backend = isVxlan ? 'vxlan' : 'wireguard'
  const mtu = name === PROBE_LINK ? ETHERNET_MTU : podMtu({ ...self, backend })
  if (isKept && link.mtu === mtu && link.flags.includes('UP')) return false
  if (!isKept) await addLink(name, self)
  const addresses = self.subnets.map(({ family, firstAddress }) => {
    const flags = family === 'IPv6' ? ' nodad' : ''
    return `address replace ${firstAddress}/${ADDRESS_BITS[family]} dev ${name}${flags}`
  })
  await runBatch(['ip'], [...addresses, `link set ${name} mtu ${mtu} up`])
  return true
}

function addLink(name: string, { address, uplink }: OwnNodeNetwork): Promise<void> {
  if (name === TUNNELS.wireguard.link) return addWireguardLink()
  // Every kernel that runs pods has bridges, but not every one has dummy links.
  if (name === PROBE_LINK) return runBatch(['ip'], [`link add ${name} type bridge`])
  // The kernel takes the tunnel's family from this address, and IPv4 without one.
  const unbound = familyOf(address) === 'IPv6' ? 'local ::' : ''
  const local = uplink === undefined ? unbound : `local ${address}`
  const type = `vxlan id 1 ${local} dstport ${TUNNELS.vxlan.port} nolearning`
  return runBatch(['ip'], [`link add ${name} address ${tunnelMac(address)} type ${type}`])
}

/** The bridge plugin makes the bridge for the next pod, but does not mend it for those that run. */
export function bridgeCommands(
  { subnets }: OwnNodeNetwork,
  links: readonly IprouteLink[],
  sandboxes: readonly CniCachedSandbox[],
  mtu: number,
): string[] {
  const unplugged = links.filter(({ ifname, master }) => ifname.startsWith('veth') && !master)
  const bridge = links.find(({ ifname }) => ifname === BRIDGE)
  const isSound =
    bridge?.flags.includes('UP') === true &&
    subnets.every((one) => hasAddress(bridge, gatewayOf(one)))
  if (isSound && unplugged.length === 0) return []
  const interfaces = sandboxes.flatMap(({ result }) => result.interfaces)
  const isWired = ({ ifname }: IprouteLink): boolean =>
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
