import { addressText, boundsOf, parseNetwork } from '../../api/addresses.ts'
import type { SandboxConfig } from './runtime.ts'

/** 240.0.0.0/4 is reserved and never routed, so an address in it reaches no host. */
const RESERVED_FIRST = 240 * 2 ** 24
/** The number of /24 ranges below 255.0.0.0. */
const RANGES = 15 * 2 ** 16

/** The addresses of a simulated node and its pods. */
export class SimulatedNetwork {
  readonly hostIp: string
  /** The range of a node that has no `podCIDR`. */
  readonly #ownCidr: string
  readonly #used = new Set<string>()
  #turn = 0n

  constructor(nodeName: string) {
    const first = BigInt(RESERVED_FIRST + rangeOf(nodeName) * 256)
    this.hostIp = addressText({ family: 'IPv4', value: first + 1n })
    this.#ownCidr = `${addressText({ family: 'IPv4', value: first })}/24`
  }

  /** The address that the pod already reports, or else the next free one. Throws if none is. */
  allocate({ pod, podCidr, takenIps }: SandboxConfig): string {
    const cidr = podCidr ?? this.#ownCidr
    for (const ip of this.#candidates(pod.status.podIP, cidr)) {
      if (this.#used.has(ip) || takenIps.has(ip)) continue
      this.#used.add(ip)
      return ip
    }
    throw new Error(`no IP addresses available in range ${cidr}`)
  }

  release(ip: string): void {
    this.#used.delete(ip)
  }

  /** Addresses are taken in turn, so that a freed one rests. The first is the gateway's. */
  *#candidates(reported: string | undefined, cidr: string): Generator<string, void, void> {
    if (reported !== undefined) yield reported
    const network = parseNetwork(cidr)
    if (network === undefined) return
    const [first, last] = boundsOf(network)
    const size = last - first - 2n
    for (let tried = 0n; tried < size; tried++) {
      const value = first + 2n + (this.#turn++ % size)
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
