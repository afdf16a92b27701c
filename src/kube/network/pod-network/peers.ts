import { isIPv4 } from 'node:net'
import type { Node } from '../../api/generated/core.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import { warning, type Notice } from '../../client/events.ts'
import { contains, parseSubnet, type Subnet } from '../ipv4.ts'

/** A node's address, and the subnet of its pods. */
export interface Peer {
  readonly address: string
  readonly subnet: Subnet
}

/** The IPv4 subnet of a node's pods, once it has one. */
export function subnetOf({ spec }: Node): Subnet | undefined {
  const texts = [spec.podCIDR ?? '', ...(spec.podCIDRs ?? [])]
  return texts.map(parseSubnet).find((subnet) => subnet !== undefined)
}

/** A warning for each of a node's subnets to which the other nodes keep no route. */
export function subnetWarnings({ spec }: Node, cluster: Subnet): Notice[] {
  return (spec.podCIDRs ?? (spec.podCIDR ? [spec.podCIDR] : [])).flatMap((text) => {
    const subnet = parseSubnet(text)
    if (subnet === undefined) return warning('UnsupportedIPFamily', `${text} is not an IPv4 subnet`)
    if (contains(cluster, subnet)) return []
    return warning('PodCIDROutsideCluster', `${text} is outside the cluster CIDR ${cluster.cidr}`)
  })
}

/** Undefined for a node to which no route leads: it is simulated, or lacks address or subnet. */
export function peerOf(node: Node): Peer | undefined {
  if (isSimulated(node)) return undefined
  const subnet = subnetOf(node)
  const { address } =
    node.status.addresses?.find((each) => each.type === 'InternalIP' && isIPv4(each.address)) ?? {}
  return subnet === undefined || address === undefined ? undefined : { address, subnet }
}

/** The nodes that `self` needs a route to. A Node cannot attract traffic for other ranges. */
export function peersOf(nodes: readonly Node[], self: Peer, cluster: Subnet): Peer[] {
  return nodes
    .flatMap((node) => peerOf(node) ?? [])
    .filter(({ address }) => address !== self.address)
    .filter(({ subnet }) => contains(cluster, subnet) && !contains(self.subnet, subnet))
}
