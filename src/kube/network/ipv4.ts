import { addressText, boundsOf, parseNetwork } from '../api/addresses.ts'

/** An IPv4 range. Its texts are computed from numbers, so they are safe in a rule or a command. */
export interface Subnet {
  readonly cidr: string
  readonly firstAddress: string
  readonly first: bigint
  readonly last: bigint
}

/** Parses an IPv4 CIDR and clears its host bits. Undefined for any other text. */
export function parseSubnet(text: string): Subnet | undefined {
  const network = parseNetwork(text)
  if (network?.address.family !== 'IPv4') return undefined
  const [first, last] = boundsOf(network)
  const firstAddress = addressText({ family: 'IPv4', value: first })
  return { cidr: `${firstAddress}/${network.length}`, firstAddress, first, last }
}

/** The range of all pod addresses. Throws if the text is no IPv4 CIDR. */
export function parseClusterCidr(text: string): Subnet {
  const subnet = parseSubnet(text)
  if (subnet === undefined) throw new Error(`the cluster CIDR ${text} is not an IPv4 range`)
  return subnet
}

/** Whether every address of `inner` is in `outer`. */
export function contains(outer: Subnet, inner: Subnet): boolean {
  return outer.first <= inner.first && inner.last <= outer.last
}
