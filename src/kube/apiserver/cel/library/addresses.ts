import {
  addressText,
  boundsOf,
  isMapped,
  parseAddress,
  parseNetwork,
  type ParsedIpAddress,
  type ParsedCidr,
} from '../../../../base/net/addresses.ts'
import { fail } from '../errors.ts'
import { CelOpaque } from '../run/values.ts'
import type { CelLibrary } from './overload.ts'

type CelIp = CelOpaque<ParsedIpAddress>
type CelCidr = CelOpaque<ParsedCidr>

const UNSPECIFIED = ['0.0.0.0/32', '::/128']
const LOOPBACK = ['127.0.0.0/8', '::1/128']
const LINK_LOCAL = ['169.254.0.0/16', 'fe80::/10']
const MULTICAST = ['224.0.0.0/4', 'ff00::/8']
const NOT_GLOBAL = [...UNSPECIFIED, ...LOOPBACK, ...LINK_LOCAL, ...MULTICAST, '255.255.255.255/32']

/** Kubernetes' IP and CIDR libraries. */
export function addresses(): CelLibrary {
  const isSpecial = within(NOT_GLOBAL)
  const isLocalGroup = within(['224.0.0.0/24'])
  return {
    'ip(string): net.IP': ip,
    'isIP(string): bool': (text: string) => isPlain(parseAddress(text)),
    'ip::isCanonical(string): bool': (text: string) => ip(text).identity === text,
    'string(net.IP): string': ({ identity }: CelIp) => identity,
    'net.IP.family(): int': ({ data }: CelIp) => (data.family === 'IPv4' ? 4n : 6n),
    'net.IP.isUnspecified(): bool': within(UNSPECIFIED),
    'net.IP.isLoopback(): bool': within(LOOPBACK),
    // In IPv6, any flag bits may stand between `ff` and the link-local scope `2`.
    'net.IP.isLinkLocalMulticast(): bool': (one: CelIp) =>
      ((one.data.value >> 112n) & 0xff0fn) === 0xff02n || isLocalGroup(one),
    'net.IP.isLinkLocalUnicast(): bool': within(LINK_LOCAL),
    'net.IP.isGlobalUnicast(): bool': (one: CelIp) => !isSpecial(one),
    'cidr(string): net.CIDR': cidr,
    'isCIDR(string): bool': (text: string) => isPlain(parseNetwork(text)?.address),
    'string(net.CIDR): string': ({ identity }: CelCidr) => identity,
    'net.CIDR.containsIP(string): bool': ({ data }: CelCidr, text: string) =>
      contains(data, ip(text).data),
    'net.CIDR.containsIP(net.IP): bool': ({ data }: CelCidr, one: CelIp) =>
      contains(data, one.data),
    'net.CIDR.containsCIDR(string): bool': (one: CelCidr, text: string) => covers(one, cidr(text)),
    'net.CIDR.containsCIDR(net.CIDR): bool': covers,
    'net.CIDR.ip(): net.IP': ({ data }: CelCidr) => ipOf(data.address),
    'net.CIDR.masked(): net.CIDR': ({ data }: CelCidr) =>
      cidrOf({ ...data, address: { ...data.address, value: boundsOf(data)[0] } }),
    'net.CIDR.prefixLength(): int': ({ data }: CelCidr) => BigInt(data.length),
  }
}

function isPlain(address: ParsedIpAddress | undefined): address is ParsedIpAddress {
  return address !== undefined && !isMapped(address)
}

function ipOf(address: ParsedIpAddress): CelIp {
  return new CelOpaque('net.IP', addressText(address), address)
}

function cidrOf(network: ParsedCidr): CelCidr {
  return new CelOpaque('net.CIDR', `${addressText(network.address)}/${network.length}`, network)
}

function ip(text: string): CelIp {
  const address = parseAddress(text)
  const quoted = JSON.stringify(text)
  if (address === undefined) {
    const why = `ParseAddr(${quoted}): unable to parse IP`
    fail(`IP Address ${quoted} parse error during conversion from string: ${why}`)
  }
  return isMapped(address)
    ? fail(`IPv4-mapped IPv6 address ${quoted} is not allowed`)
    : ipOf(address)
}

function cidr(text: string): CelCidr {
  const network = parseNetwork(text)
  if (network !== undefined && isPlain(network.address)) return cidrOf(network)
  const why = `netip.ParsePrefix(${JSON.stringify(text)})`
  return fail(`network address parse error during conversion from string: ${why}`)
}

function contains(network: ParsedCidr, { family, value }: ParsedIpAddress): boolean {
  const [first, last] = boundsOf(network)
  return family === network.address.family && value >= first && value <= last
}

function covers({ data: outer }: CelCidr, { data: inner }: CelCidr): boolean {
  return outer.length <= inner.length && contains(outer, inner.address)
}

function within(texts: readonly string[]): (one: CelIp) => boolean {
  const networks = texts.map(cidr)
  return (one) => networks.some(({ data }) => contains(data, one.data))
}
