import {
  addressText,
  boundsOf,
  parseNetwork,
  type IpAddressFamily,
} from '../../base/net/addresses.ts'

/** An address range. Its texts are computed from numbers, so they are safe in a rule or command. */
export interface Subnet {
  readonly family: IpAddressFamily
  readonly cidr: string
  readonly firstAddress: string
  readonly first: bigint
  readonly last: bigint
}

/** Parses a CIDR and clears its host bits. Undefined for any other text, or another family. */
export function parseSubnet(text: string, only?: IpAddressFamily): Subnet | undefined {
  const network = parseNetwork(text)
  if (network === undefined) return undefined
  const { family } = network.address
  if (only !== undefined && family !== only) return undefined
  const [first, last] = boundsOf(network)
  const firstAddress = addressText({ family, value: first })
  return { family, cidr: `${firstAddress}/${network.length}`, firstAddress, first, last }
}

/** The range of all pod addresses of one family. Throws if the text is no CIDR. */
export function parseClusterCidr(text: string): Subnet {
  const subnet = parseSubnet(text.trim())
  if (subnet === undefined) throw new Error(`the cluster CIDR ${text} is not an address range`)
  return subnet
}

/** The ranges of `--cluster-cidr`, the primary one first. Throws unless their families differ. */
export function parseClusterCidrs(text: string): readonly [Subnet, ...Subnet[]] {
  const [first = '', ...others] = text.split(',')
  const ranges = [parseClusterCidr(first), ...others.map(parseClusterCidr)] as const
  if (new Set(ranges.map(({ family }) => family)).size === ranges.length) return ranges
  throw new Error(`the cluster CIDR ${text} has two ranges of one IP family`)
}

/** Whether every address of `inner` is in `outer`. */
export function contains(outer: Subnet, inner: Subnet): boolean {
  return outer.family === inner.family && outer.first <= inner.first && inner.last <= outer.last
}
