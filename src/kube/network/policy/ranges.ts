import { ADDRESS_BITS, addressText, type IpAddressFamily } from '../../../base/net/addresses.ts'
import type { IPBlock } from '../../api/generated/networking.ts'
import { parseSubnet } from '../subnets.ts'

/** Addresses of one family from `first` to `last`. Numbers keep users' text out of the rules. */
export interface NumericIpRange {
  readonly first: bigint
  readonly last: bigint
}

/** Every address of a family. */
export function anywhere(family: IpAddressFamily): NumericIpRange {
  return { first: 0n, last: (1n << BigInt(ADDRESS_BITS[family])) - 1n }
}

/** The range of one address. */
export function only(address: bigint): NumericIpRange {
  return { first: address, last: address }
}

/** Whether any of the ranges has the address. */
export function covers(ranges: readonly NumericIpRange[], address: bigint): boolean {
  return ranges.some(({ first, last }) => first <= address && address <= last)
}

/** The same addresses as sorted ranges that do not touch, which an nftables set requires. */
export function merged(ranges: readonly NumericIpRange[]): NumericIpRange[] {
  const result: NumericIpRange[] = []
  for (const range of ranges.toSorted((a, b) => Number(a.first - b.first))) {
    const previous = result.at(-1)
    if (previous === undefined || range.first > previous.last + 1n) result.push(range)
    else if (range.last > previous.last) result.splice(-1, 1, { ...previous, last: range.last })
  }
  return result
}

/** The addresses of an ipBlock in a family. It has none if any part of it is unreadable. */
export function blockRanges(
  { cidr, except = [] }: IPBlock,
  family: IpAddressFamily,
): NumericIpRange[] {
  const block = parseSubnet(cidr, family)
  const holes = except.flatMap((text) => parseSubnet(text, family) ?? [])
  if (block === undefined || holes.length < except.length) return []
  const ranges: NumericIpRange[] = []
  let first = block.first
  for (const hole of merged(holes)) {
    if (hole.last < first || hole.first > block.last) continue
    ranges.push({ first, last: hole.first - 1n })
    first = hole.last + 1n
  }
  return [...ranges, { first, last: block.last }].filter((range) => range.first <= range.last)
}

/** A range as nft reads it. */
export function rangeText({ first, last }: NumericIpRange, family: IpAddressFamily): string {
  const ends = first === last ? [first] : [first, last]
  return ends.map((value) => addressText({ family, value })).join('-')
}
