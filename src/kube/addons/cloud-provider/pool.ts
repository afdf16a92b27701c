import { addressText, boundsOf, parseIpv4, parseNetwork } from '../../../base/net/addresses.ts'
import { LOOPBACK_BALANCER_CIDR } from '../../api/objects/cloud.ts'

/** The first and the last address of a range. */
type LoadBalancerAddressRange = readonly [first: bigint, last: bigint]

/** The IPv4 addresses that load balancers may get, in the order in which they are given out. */
export type LoadBalancerAddressPool = readonly LoadBalancerAddressRange[]

/** The service proxy forwards no others: unspecified, loopback, link-local, multicast, reserved. */
const USABLE: LoadBalancerAddressPool = [
  '1.0.0.0-126.255.255.255',
  LOOPBACK_BALANCER_CIDR,
  '128.0.0.0-169.253.255.255',
  '169.255.0.0-223.255.255.255',
].flatMap((text) => [rangeOf(text)].filter((range) => range !== undefined))
const SHOWN_CHARS_MAX = 60

/** Parses addresses, CIDRs and ranges between commas or spaces. A string says what is wrong. */
export function parsePool(text: string): LoadBalancerAddressPool | string {
  const pool: LoadBalancerAddressRange[] = []
  for (const entry of text.split(/[\s,]+/).filter((one) => one !== '')) {
    const shown = JSON.stringify(entry.slice(0, SHOWN_CHARS_MAX))
    const range = rangeOf(entry)
    if (range === undefined) return `${shown} is not an IPv4 address, CIDR or range FIRST-LAST`
    if (!covers(USABLE, range)) return `${shown} has loopback, link-local or reserved addresses`
    pool.push(range)
  }
  return pool
}

/** Whether a text is an address of the pool. */
export function isInPool(pool: LoadBalancerAddressPool, text: string): boolean {
  const value = parseIpv4(text)
  return value !== undefined && covers(pool, [value, value])
}

/** The addresses of a pool, in order. */
export function* addressesIn(pool: LoadBalancerAddressPool): Generator<string, void> {
  for (const [first, last] of pool) {
    for (let value = first; value <= last; value++) yield addressText({ family: 'IPv4', value })
  }
}

function covers(pool: LoadBalancerAddressPool, [first, last]: LoadBalancerAddressRange): boolean {
  return pool.some(([from, to]) => from <= first && last <= to)
}

function rangeOf(text: string): LoadBalancerAddressRange | undefined {
  const network = parseNetwork(text)
  if (network?.address.family === 'IPv4') {
    const [first, last] = boundsOf(network)
    // Routers may take the ends for the subnet's own address and for its broadcast.
    return network.length > 30 ? [first, last] : [first + 1n, last - 1n]
  }
  const ends = text.split('-').map(parseIpv4)
  const [first] = ends
  const last = ends.at(-1)
  if (ends.length > 2 || first === undefined || last === undefined) return undefined
  return first <= last ? [first, last] : undefined
}
