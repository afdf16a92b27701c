import { BlockList, SocketAddress } from 'node:net'
import {
  addressText,
  boundsOf,
  isMapped,
  parseAddress,
  parseNetwork,
} from '../../../../base/net/addresses.ts'
import { invalidIf, invalidValue, type FieldProblems } from '../problem.ts'

type SpecialIpRange = readonly [network: string, prefix: number, type: 'ipv4' | 'ipv6']

/** The special ranges that an endpoint may not use, with their error texts. */
const RANGES: readonly (readonly [why: string, ranges: readonly SpecialIpRange[]])[] = [
  [
    'may not be unspecified',
    [
      ['0.0.0.0', 32, 'ipv4'],
      ['::', 128, 'ipv6'],
    ],
  ],
  [
    'may not be in the loopback range (127.0.0.0/8, ::1/128)',
    [
      ['127.0.0.0', 8, 'ipv4'],
      ['::1', 128, 'ipv6'],
    ],
  ],
  [
    'may not be in the link-local range (169.254.0.0/16, fe80::/10)',
    [
      ['169.254.0.0', 16, 'ipv4'],
      ['fe80::', 10, 'ipv6'],
    ],
  ],
  [
    'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)',
    [
      ['224.0.0.0', 24, 'ipv4'],
      ['ff02::', 16, 'ipv6'],
    ],
  ],
]

const LISTS = RANGES.map(([why, ranges]) => {
  const list = new BlockList()
  for (const range of ranges) list.addSubnet(...range)
  return { why, list }
})

/**
 * Validates an endpoint's IP. Without this, a user who can write endpoints could make the API
 * server connect to its own loopback or link-local services.
 */
export function endpointAddress(text: string): string | undefined {
  const address = parseAddress(withoutLeadingZeros(text))
  if (address === undefined) return 'must be a valid IP address'
  const family = address.family === 'IPv6' ? 'ipv6' : 'ipv4'
  const native = new SocketAddress({ address: addressText(address), family })
  const why = LISTS.find(({ list }) => list.check(native))?.why
  return address.value === 0n ? `may not be unspecified (${text})` : why
}

/** Validates an IP address. Forms that programs read in different ways are refused. */
export function addressProblem(text: string): string | undefined {
  const address = parseAddress(text)
  if (address !== undefined) {
    return isMapped(address) ? 'must not be an IPv4-mapped IPv6 address' : undefined
  }
  if (parseAddress(withoutLeadingZeros(text)) !== undefined) return 'must not have leading 0s'
  return 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'
}

/** Validates a CIDR, which must name the first address of its network. */
export function networkProblem(text: string): string | undefined {
  const network = parseNetwork(text)
  if (network !== undefined) {
    const isFirst = boundsOf(network)[0] === network.address.value
    return isFirst ? undefined : 'must not have bits set beyond the prefix length'
  }
  return parseNetwork(withoutLeadingZeros(text)) === undefined
    ? 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
    : 'must not have leading 0s in IP or prefix length'
}

/** Validates an interface's address with its prefix length, such as `10.9.8.7/24`. */
export function interfaceAddressProblem(text: string): string | undefined {
  if (parseNetwork(text) !== undefined) return undefined
  return 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)'
}

function withoutLeadingZeros(text: string): string {
  return text.replace(/(?<=^|[./])0+(?=\d)/g, '')
}

/** Validates a list of IPs or CIDRs that may have at most one entry per IP family. */
export function familyProblems(
  all: readonly string[],
  what: 'IP' | 'CIDR',
  at: string,
): FieldProblems {
  const rule = what === 'IP' ? addressProblem : networkProblem
  const families = new Set(all.map((one) => one.includes(':')))
  const why = `may specify no more than one ${what} for each IP family`
  return [
    ...all.flatMap((one, index) => invalidIf(`${at}[${index}]`, one, rule(one))),
    ...(families.size < all.length ? [invalidValue(at, all, why)] : []),
  ]
}
