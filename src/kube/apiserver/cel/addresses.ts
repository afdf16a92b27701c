import type { CelLibrary } from './library.ts'
import {
  addressText,
  boundsOf,
  isMapped,
  parseAddress,
  parseNetwork,
  type Address,
  type Network,
} from '../../api/addresses.ts'

/** CEL's IP type. */
class Ip {
  readonly address: Address
  readonly text: string

  constructor(address: Address) {
    this.address = address
    this.text = addressText(address)
  }

  /** Whether the address lies in any of the CIDRs. */
  isIn(...networks: readonly string[]): boolean {
    return networks.some((text) => {
      const network = parseNetwork(text)
      return network !== undefined && new Cidr(network).contains(this.address)
    })
  }
}

/** CEL's CIDR type. */
class Cidr {
  readonly network: Network
  readonly text: string

  constructor(network: Network) {
    this.network = network
    this.text = `${addressText(network.address)}/${network.length}`
  }

  contains({ family, value }: Address): boolean {
    const [first, last] = boundsOf(this.network)
    return family === this.network.address.family && value >= first && value <= last
  }
}

function readIp(text: string): Ip | undefined {
  const address = parseAddress(text)
  return address === undefined || isMapped(address) ? undefined : new Ip(address)
}

function ip(text: string): Ip {
  const found = readIp(text)
  if (found !== undefined) return found
  const why = `ParseAddr(${JSON.stringify(text)}): unable to parse IP`
  throw new Error(
    `IP Address ${JSON.stringify(text)} parse error during conversion from string: ${why}`,
  )
}

function cidr(text: string): Cidr {
  const network = parseNetwork(text)
  if (network !== undefined) return new Cidr(network)
  const why = `netip.ParsePrefix(${JSON.stringify(text)})`
  throw new Error(`network address parse error during conversion from string: ${why}`)
}

const UNSPECIFIED = ['0.0.0.0/32', '::/128']
const LOOPBACK = ['127.0.0.0/8', '::1/128']
const LINK_LOCAL = ['169.254.0.0/16', 'fe80::/10']
const MULTICAST = ['224.0.0.0/4', 'ff00::/8']

/** In IPv6, any flag bits may stand between `ff` and the link-local scope `2`. */
function isLinkLocalMulticast(one: Ip): boolean {
  const { family, value } = one.address
  return family === 'IPv6' ? ((value >> 112n) & 0xff0fn) === 0xff02n : one.isIn('224.0.0.0/24')
}

function containsNetwork(outer: Cidr, inner: Cidr): boolean {
  return outer.network.length <= inner.network.length && outer.contains(inner.network.address)
}

/** Kubernetes' IP and CIDR libraries. */
export const addresses: CelLibrary = {
  types: { Ip, Cidr },
  namespaces: ['ip'],
  functions: {
    'ip(string): Ip': ip,
    'isIP(string): bool': (text: string) => readIp(text) !== undefined,
    'IpFunctions.isCanonical(string): bool': (_: object, text: string) => ip(text).text === text,
    'string(Ip): string': ({ text }: Ip) => text,
    'Ip.family(): int': ({ address }: Ip) => (address.family === 'IPv4' ? 4n : 6n),
    'Ip.isUnspecified(): bool': (one: Ip) => one.isIn(...UNSPECIFIED),
    'Ip.isLoopback(): bool': (one: Ip) => one.isIn(...LOOPBACK),
    'Ip.isLinkLocalMulticast(): bool': isLinkLocalMulticast,
    'Ip.isLinkLocalUnicast(): bool': (one: Ip) => one.isIn(...LINK_LOCAL),
    'Ip.isGlobalUnicast(): bool': (one: Ip) =>
      !one.isIn(...UNSPECIFIED, ...LOOPBACK, ...LINK_LOCAL, ...MULTICAST, '255.255.255.255/32'),
    'cidr(string): Cidr': cidr,
    'isCIDR(string): bool': (text: string) => parseNetwork(text) !== undefined,
    'string(Cidr): string': ({ text }: Cidr) => text,
    'Cidr.containsIP(string): bool': (one: Cidr, text: string) => one.contains(ip(text).address),
    'Cidr.containsIP(Ip): bool': (one: Cidr, { address }: Ip) => one.contains(address),
    'Cidr.containsCIDR(string): bool': (one: Cidr, text: string) =>
      containsNetwork(one, cidr(text)),
    'Cidr.containsCIDR(Cidr): bool': containsNetwork,
    'Cidr.ip(): Ip': ({ network }: Cidr) => new Ip(network.address),
    'Cidr.masked(): Cidr': ({ network }: Cidr) => {
      const address = { family: network.address.family, value: boundsOf(network)[0] }
      return new Cidr({ ...network, address })
    },
    'Cidr.prefixLength(): int': ({ network }: Cidr) => BigInt(network.length),
  },
  operators: {
    'Ip == Ip': (a: Ip, b: Ip) => a.text === b.text,
    'Cidr == Cidr': (a: Cidr, b: Cidr) => a.text === b.text,
  },
}
