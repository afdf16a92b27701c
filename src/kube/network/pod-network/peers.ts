import { addressText, numberOf, type Family } from '../../api/addresses.ts'
import type { Node } from '../../api/generated/core.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import { warning, type EventDraft } from '../../client/events.ts'
import { contains, parseSubnet, type Subnet } from '../subnets.ts'

/** A subnet of a node's pods, and the address of the node by which it is reached. */
export interface Peer {
  readonly address: string
  readonly subnet: Subnet
}

/** The subnet of a node's pods in one family, once it has one. */
export function subnetOf({ spec }: Node, family: Family): Subnet | undefined {
  const texts = [spec.podCIDR ?? '', ...(spec.podCIDRs ?? [])]
  return texts.map((text) => parseSubnet(text, family)).find((subnet) => subnet !== undefined)
}

/** A warning for each of a node's subnets to which the other nodes keep no route. */
export function subnetWarnings({ spec }: Node, clusters: readonly Subnet[]): EventDraft[] {
  return (spec.podCIDRs ?? (spec.podCIDR ? [spec.podCIDR] : [])).flatMap((text) => {
    const subnet = parseSubnet(text)
    const cluster = clusters.find(({ family }) => family === subnet?.family)
    if (subnet === undefined || cluster === undefined) {
      return warning(
        'UnsupportedIPFamily',
        `the cluster CIDR has no range of the family of ${text}`,
      )
    }
    if (contains(cluster, subnet)) return []
    return warning('PodCIDROutsideCluster', `${text} is outside the cluster CIDR ${cluster.cidr}`)
  })
}

/** A node's address of one family, spelled as `ip` prints it. A simulated node has none. */
export function addressOf(node: Node, family: Family): string | undefined {
  if (isSimulated(node)) return undefined
  const internal = (node.status.addresses ?? []).filter(({ type }) => type === 'InternalIP')
  const [value] = internal.flatMap(({ address }) => numberOf(address, family) ?? [])
  return value === undefined ? undefined : addressText({ family, value })
}

/**
 * The subnets in `cluster` that `self` needs a route to, by addresses of the family `via`. A Node
 * cannot attract traffic for other ranges.
 */
export function peersOf(
  nodes: readonly Node[],
  self: Peer,
  cluster: Subnet,
  via: Family = cluster.family,
): Peer[] {
  return nodes.flatMap((node) => {
    const address = addressOf(node, via)
    const subnet = subnetOf(node, cluster.family)
    if (address === undefined || subnet === undefined || address === self.address) return []
    return contains(cluster, subnet) && !contains(self.subnet, subnet) ? { address, subnet } : []
  })
}
