import { BlockList, isIP } from 'node:net'
import { parseNetwork } from '../../../api/addresses.ts'
import { invalidIf, invalidValue, type Problem } from '../problem.ts'
import { text } from '../value-rules.ts'

type Range = readonly [network: string, prefix: number, type: 'ipv4' | 'ipv6']

/** The special ranges that an endpoint may not use, with their error texts. */
const RANGES: readonly (readonly [why: string, ranges: readonly Range[]])[] = [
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
export const endpointAddress = text((address) => {
  const type = isIP(address) === 6 ? 'ipv6' : 'ipv4'
  if (isIP(address) === 0) return 'must be a valid IP address'
  return LISTS.find(({ list }) => list.check(address, type))?.why
})

export function addressProblem(address: string): string | undefined {
  if (isIP(address) !== 0) return undefined
  return 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'
}

export function networkProblem(network: string): string | undefined {
  if (parseNetwork(network) !== undefined) return undefined
  return 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
}

/** Validates a list of IPs or CIDRs that may have at most one entry per IP family. */
export function familyProblems(
  all: readonly string[],
  what: 'IP' | 'CIDR',
  at: string,
): readonly Problem[] {
  const rule = what === 'IP' ? addressProblem : networkProblem
  const families = new Set(all.map((one) => one.includes(':')))
  const why = `may specify no more than one ${what} for each IP family`
  return [
    ...all.flatMap((one, index) => invalidIf(`${at}[${index}]`, one, rule(one))),
    ...(families.size < all.length ? [invalidValue(at, all, why)] : []),
  ]
}
