import {
  addressText,
  boundsOf,
  parseNetwork,
  type ParsedIpAddress,
  type IpAddressFamily,
  type ParsedCidr,
} from '../../../base/net/addresses.ts'
import { staticBandOf, type IpOrNodePortRange } from './pool.ts'

/** The ranges from which Services get cluster IPs and node ports. */
export interface ServiceIpAndPortRanges {
  /** The first network sets the default IP family. */
  readonly networks: readonly ServiceCidrRange[]
  readonly nodePorts: IpOrNodePortRange
}

/** The allocatable addresses of one CIDR. */
export interface ServiceCidrRange extends IpOrNodePortRange {
  readonly family: IpAddressFamily
  /** In CIDR notation: `10.0.0.0/24`. */
  readonly text: string
}

const SHORTEST = { IPv4: 0, IPv6: 64 } as const

/** kube-apiserver's defaults. */
const DEFAULTS = { networks: '10.0.0.0/24', nodePorts: '30000-32767' }

/** Parses `--service-cluster-ip-range` and `--service-node-port-range`. Throws if invalid. */
export function readRanges(
  networks = DEFAULTS.networks,
  nodePorts = DEFAULTS.nodePorts,
): ServiceIpAndPortRanges {
  const read = networks.split(',').map((text) => {
    const network = parseNetwork(text.trim())
    if (network !== undefined && network.length >= SHORTEST[network.address.family]) {
      return serviceNetwork(network)
    }
    const why =
      network === undefined ? 'is not a valid CIDR' : 'is too large: the mask must be >= 64'
    throw new Error(`--service-cluster-ip-range: ${text} ${why}`)
  })
  if (read.length > 2 || (read.length === 2 && read[0]?.family === read[1]?.family)) {
    throw new Error('--service-cluster-ip-range takes at most one CIDR per IP family')
  }
  return { networks: read, nodePorts: readPorts(nodePorts) }
}

/** A CIDR without its network address and, for IPv4, its broadcast address. */
export function serviceNetwork(network: ParsedCidr): ServiceCidrRange {
  const { family } = network.address
  const [lowest, highest] = boundsOf(network)
  const first = lowest + 1n
  const last = family === 'IPv4' ? highest - 1n : highest
  const text = `${addressText({ family, value: lowest })}/${network.length}`
  return { family, text, first, last, staticBand: staticBandOf(highest - lowest + 1n, 16n, 256n) }
}

export function isWithin(
  { family, first, last }: ServiceCidrRange,
  address: ParsedIpAddress,
): boolean {
  return address.family === family && address.value >= first && address.value <= last
}

function readPorts(text: string): IpOrNodePortRange {
  const [, from, to] = /^(\d{1,5})-(\d{1,5})$/.exec(text) ?? []
  const first = BigInt(from ?? 0)
  const last = BigInt(to ?? 0)
  if (first < 1n || last < first || last > 65_535n) {
    throw new Error(`--service-node-port-range: ${text} is not a port range such as 30000-32767`)
  }
  return { first, last, staticBand: staticBandOf(last - first + 1n, 32n, 128n) }
}
