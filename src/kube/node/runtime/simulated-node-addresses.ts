import { addressText, boundsOf, familyOf, parseNetwork } from '../../../base/net/addresses.ts'
import { podIpsOf } from '../../api/objects/pods.ts'
import type { SandboxConfig } from './runtime.ts'

/** 240.0.0.0/4 is reserved and never routed, so an address in it reaches no host. */
const RESERVED_FIRST = 240 * 2 ** 24
/** The number of /24 ranges below 255.0.0.0. */
const RANGES = 15 * 2 ** 16

/** The addresses of a simulated node and its pods. */
export class SimulatedNodeAddresses {
  readonly hostIp: string
  /** The range of a node that has no `podCIDR`. */
  readonly #ownCidr: string
  readonly #used = new Set<string>()
  readonly #turns = { IPv4: 0n, IPv6: 0n }

  constructor(nodeName: string) {
    const first = BigInt(RESERVED_FIRST + rangeOf(nodeName) * 256)
    this.hostIp = addressText({ family: 'IPv4', value: first + 1n })
    this.#ownCidr = `${addressText({ family: 'IPv4', value: first })}/24`
  }

  /** In each range, the address that the pod reports, or else the next free one. Throws if none. */
  allocate(config: SandboxConfig): string[] {
    const cidrs = config.podCidrs.length > 0 ? config.podCidrs : [this.#ownCidr]
    const ips = cidrs.map((cidr) => this.#freeAddress(cidr, config))
    for (const ip of ips) this.#used.add(ip)
    return ips
  }

  release(ips: readonly string[]): void {
    for (const ip of ips) this.#used.delete(ip)
  }

  #freeAddress(cidr: string, { pod, takenIps }: SandboxConfig): string {
    const reported = podIpsOf(pod).find((ip) => familyOf(ip) === familyOf(cidr))
    for (const ip of this.#candidates(reported, cidr)) {
      if (!this.#used.has(ip) && !takenIps.has(ip)) return ip
    }
    throw new Error(`no IP addresses available in range ${cidr}`)
  }

  /** Addresses are taken in turn, so that a freed one rests. The first is the gateway's. */
  *#candidates(reported: string | undefined, cidr: string): Generator<string, void, void> {
    if (reported !== undefined) yield reported
    const network = parseNetwork(cidr)
    if (network === undefined) return
    const [first, last] = boundsOf(network)
    const size = last - first - 2n
    for (let tried = 0n; tried < size; tried++) {
      const value = first + 2n + (this.#turns[network.address.family]++ % size)
      yield addressText({ family: network.address.family, value })
    }
  }
}

/** A hash of the name's stem plus its number, so that `sim-1` to `sim-N` never share a range. */
function rangeOf(nodeName: string): number {
  const [, stem = '', digits = ''] = /^(.*?)(\d{0,6})$/.exec(nodeName) ?? []
  let hash = 0
  for (const letter of stem) hash = (hash * 8191 + letter.charCodeAt(0)) % RANGES
  return (hash + Number(digits)) % RANGES
}
