import { addressText, numberOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import type { Node } from '../../api/generated/core.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { contains, parseSubnet, type Subnet } from '../subnets.ts'
import { isReady } from '../../api/objects/pods.ts'
import { offerOf, type PodNetworkAdvertisement } from './paths/offer.ts'

/** This node. Each list of ranges has the primary family first. */
export interface OwnNodeNetwork extends PodNetworkAdvertisement {
  /** Of the primary family. One tunnel between such addresses carries both families. */
  readonly address: string
  /** The link that has the address. There is none if that is on loopback or behind NAT. */
  readonly uplink: string | undefined
  /** The ranges that the host's own links reach without a router. */
  readonly networks: readonly Subnet[]
  readonly clusters: readonly [Subnet, ...Subnet[]]
  readonly subnets: readonly [Subnet, ...Subnet[]]
  /** The ranges of Services that no default route covers. */
  readonly unrouted: readonly Subnet[]
}

/** Another real node. */
export interface PodNetworkPeer {
  readonly name: string
  /** Of the primary family. */
  readonly address: string
  /** Each subnet of its pods, with the node's address in that family. */
  readonly hops: readonly { readonly subnet: Subnet; readonly via: string | undefined }[]
  readonly offer: PodNetworkAdvertisement | undefined
  readonly probeAddress: string
  readonly answersProbes: boolean
  readonly isReady: boolean
}

/** The subnet of a node's pods in one family, once it has one. */
export function subnetOf({ spec }: Node, family: IpAddressFamily): Subnet | undefined {
  const texts = [spec.podCIDR ?? '', ...(spec.podCIDRs ?? [])]
  return texts.map((text) => parseSubnet(text, family)).find((subnet) => subnet !== undefined)
}

/** A warning for each of a node's subnets to which the other nodes keep no route. */
export function subnetWarnings({ spec }: Node, clusters: readonly Subnet[]): KubeEventDraft[] {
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
export function addressOf(node: Node, family: IpAddressFamily): string | undefined {
  if (isSimulated(node)) return undefined
  const internal = (node.status.addresses ?? []).filter(({ type }) => type === 'InternalIP')
  const [value] = internal.flatMap(({ address }) => numberOf(address, family) ?? [])
  return value === undefined ? undefined : addressText({ family, value })
}

/** The nodes that `self` needs a path to. A Node cannot attract traffic for other ranges. */
export function peersOf(
  nodes: readonly Node[],
  { clusters, subnets }: Pick<OwnNodeNetwork, 'clusters' | 'subnets'>,
): PodNetworkPeer[] {
  return nodes.flatMap((node) => {
    const hops = subnets.flatMap((own) => {
      const subnet = subnetOf(node, own.family)
      if (subnet === undefined || contains(own, subnet)) return []
      const isInside = clusters.some((cluster) => contains(cluster, subnet))
      return isInside ? { subnet, via: addressOf(node, own.family) } : []
    })
    const address = addressOf(node, clusters[0].family)
    const probeAddress = hops[0]?.subnet.firstAddress
    if (address === undefined || probeAddress === undefined) return []
    const agent = { offer: offerOf(node), answersProbes: answersProbes(node) }
    return {
      name: node.metadata.name,
      address,
      hops,
      probeAddress,
      ...agent,
      isReady: isReady(node),
    }
  })
}

/** Whether a node's current agent has made its offer. */
export function answersProbes(node: Node): boolean {
  const offer = offerOf(node)
  return offer !== undefined && offer.by === node.status.nodeInfo?.kubeletVersion
}
