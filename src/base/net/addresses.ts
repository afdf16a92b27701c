import { isIPv4, isIPv6 } from 'node:net'

/** An IP family, by Kubernetes' names. */
export type IpAddressFamily = 'IPv4' | 'IPv6'

/** An IP address as a number. */
export interface ParsedIpAddress {
  readonly family: IpAddressFamily
  readonly value: bigint
}

/** A CIDR: an address and a prefix length. */
export interface ParsedCidr {
  readonly address: ParsedIpAddress
  readonly length: number
}

export const ADDRESS_BITS = { IPv4: 32, IPv6: 128 } as const

/** Parses an IP address as Go does, refusing leading zeros and zones. Undefined if invalid. */
export function parseAddress(text: string): ParsedIpAddress | undefined {
  if (isIPv4(text)) return { family: 'IPv4', value: BigInt(`0x${hexOf(text)}`) }
  if (!isIPv6(text) || text.includes('%')) return undefined
  // The last four bytes may be written as an IPv4 address.
  const plain = text.replace(/[\d.]+\.\d+$/, (last) => hexOf(last).replace(/^.{4}/, '$&:'))
  const [head = [], tail] = plain.split('::').map((part) => (part === '' ? [] : part.split(':')))
  const gap = tail === undefined ? 0 : 8 - head.length - tail.length
  const groups = [...head, ...Array<string>(gap).fill('0'), ...(tail ?? [])]
  const hex = groups.map((group) => group.padStart(4, '0')).join('')
  return { family: 'IPv6', value: BigInt(`0x${hex}`) }
}

function hexOf(quad: string): string {
  return quad
    .split('.')
    .map((byte) => Number(byte).toString(16).padStart(2, '0'))
    .join('')
}

/** The canonical text of an address (RFC 5952), which IPAddress objects use as their name. */
export function addressText({ family, value }: ParsedIpAddress): string {
  if (family === 'IPv4') return [24n, 16n, 8n, 0n].map((bit) => (value >> bit) & 255n).join('.')
  if (isMapped({ family, value })) {
    return `::ffff:${addressText({ family: 'IPv4', value: value & 0xffff_ffffn })}`
  }
  const groups = Array.from({ length: 8 }, (_, at) => (value >> BigInt(112 - 16 * at)) & 0xffffn)
  const text = groups.map((group) => group.toString(16)).join(':')
  const runs = [...text.matchAll(/\b0(?::0)+\b/g)].toSorted((a, b) => b[0].length - a[0].length)
  const [longest] = runs
  if (longest === undefined) return text
  const before = text.slice(0, longest.index)
  const after = text.slice(longest.index + longest[0].length)
  return `${before || ':'}${after || ':'}`
}

/** Whether it is an IPv4-mapped IPv6 address. */
export function isMapped({ family, value }: ParsedIpAddress): boolean {
  return family === 'IPv6' && value >> 32n === 0xffffn
}

/** Parses a CIDR such as `10.0.0.0/24`. Undefined if invalid. */
export function parseNetwork(text: string): ParsedCidr | undefined {
  const [, start = '', bits = ''] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? []
  const address = parseAddress(start)
  const length = Number(bits)
  if (address === undefined || isMapped(address) || length > ADDRESS_BITS[address.family]) {
    return undefined
  }
  return { address, length }
}

/** The lowest and the highest address of a network. */
export function boundsOf({ address, length }: ParsedCidr): readonly [first: bigint, last: bigint] {
  const size = 1n << BigInt(ADDRESS_BITS[address.family] - length)
  const first = address.value - (address.value % size)
  return [first, first + size - 1n]
}

/** The family of a valid address or CIDR. */
export function familyOf(text: string): IpAddressFamily {
  return text.includes(':') ? 'IPv6' : 'IPv4'
}

/** The number of an address of this family. Undefined for any other text. */
export function numberOf(text: string | undefined, family: IpAddressFamily): bigint | undefined {
  const address = parseAddress(text ?? '')
  return address?.family === family ? address.value : undefined
}

/** The number of an IPv4 address. Undefined for any other text. */
export function parseIpv4(text: string | undefined): bigint | undefined {
  return numberOf(text, 'IPv4')
}

/** Whether an address means another host in each network namespace. */
export function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1' || address === '0.0.0.0'
}
