import { assert } from '../../../base/index.ts'
import {
  ADDRESS_BITS,
  addressText,
  boundsOf,
  parseNetwork,
  type IpAddressFamily,
} from '../../../base/net/addresses.ts'
import { Node } from '../../api/generated/core.ts'
import { oldestFirst } from '../../api/objects/resource.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  watch,
  type Controller,
} from '../../client/runner/controller.ts'
import { patch } from '../../client/runner/writes.ts'

/** The prefix length of a node's range, as kube-controller-manager has it by default. */
const NODE_PREFIX = { IPv4: 24, IPv6: 64 }

/** The range of all pods in one family, as a number of nodes' ranges. */
interface PodCidrPool {
  readonly cidr: string
  readonly family: IpAddressFamily
  readonly firstAddress: bigint
  readonly rangeSize: bigint
  readonly ranges: number
}

/** The controller with the default of `--cluster-cidr`. */
export const podCidrs = podCidrsOf('10.244.0.0/16')

/**
 * Gives each node a range that no other has, in each family of `--cluster-cidr`. Its memory is the
 * uids of the nodes that got none.
 */
export function podCidrsOf(clusterCidr: string): Controller {
  const pools = clusterCidr.split(',').map(poolOf)
  return defineSingleton<ReadonlySet<string>>({
    name: 'node-ipam-controller',
    component: 'cidrAllocator',
    watches: [
      watch(Node, (now, before) => {
        const isSettled = now && before && now.spec.podCIDR === before.spec.podCIDR
        return isSettled ? [] : [SINGLETON_KEY]
      }),
    ],
    plan({ list, memory, refused }) {
      const nodes = list(Node)
      // A node whose write was refused goes last, so that it does not hold up the others.
      const refusedName = refused?.write.verb === 'patch' && refused.write.object.metadata.name
      const rank = ({ metadata }: Node): number => Number(metadata.name === refusedName)
      const waiting = nodes
        .filter(({ spec }) => spec.podCIDR === undefined)
        .toSorted((a, b) => rank(a) - rank(b) || oldestFirst(a, b))
      const free = pools.map((pool) => (waiting.length === 0 ? [] : freeRanges(pool, nodes)))
      // A node's ranges cannot be added to, so it gets all or none.
      const count = Math.min(...free.map(({ length }) => length))
      const exhausted = pools.filter((_, at) => free[at]?.length === count)
      const left = waiting.slice(count)
      return {
        // One at a time: a range is not offered again while its first write may yet land.
        writes: waiting.slice(0, count).map((node, at) => {
          const podCIDRs = pools.map((pool, index) => cidrOf(pool, free[index]?.[at] ?? 0))
          return patch(Node, node, { spec: { podCIDR: podCIDRs[0], podCIDRs } })
        }),
        events: left
          .filter(({ metadata }) => memory?.has(metadata.uid) !== true)
          .flatMap((node) => exhausted.map((pool) => noneLeft(pool, node))),
        memory: new Set(left.map(({ metadata }) => metadata.uid)),
      }
    },
  })
}

function poolOf(cidr: string): PodCidrPool {
  const network = parseNetwork(cidr.trim())
  assert(network !== undefined, 'the range of all pods is a CIDR')
  const { family } = network.address
  const [first, last] = boundsOf(network)
  const rangeSize = 1n << BigInt(ADDRESS_BITS[family] - NODE_PREFIX[family])
  const ranges = Number((last - first + 1n) / rangeSize)
  return { cidr, family, firstAddress: first, rangeSize, ranges }
}

function cidrOf({ family, firstAddress, rangeSize }: PodCidrPool, range: number): string {
  const value = firstAddress + BigInt(range) * rangeSize
  return `${addressText({ family, value })}/${NODE_PREFIX[family]}`
}

/** Those after the highest used one come first, since a deleted node's pods may still be there. */
function freeRanges(pool: PodCidrPool, nodes: readonly Node[]): readonly number[] {
  const used = new Set(
    nodes
      .flatMap(({ spec }) => spec.podCIDRs ?? spec.podCIDR ?? [])
      .flatMap((cidr) => rangesIn(pool, cidr)),
  )
  const start = [...used].reduce((highest, range) => Math.max(highest, range), -1) + 1
  const all = Array.from({ length: pool.ranges }, (_, at) => (start + at) % pool.ranges)
  return all.filter((range) => !used.has(range))
}

/** The ranges that a CIDR of any size overlaps. */
function rangesIn(pool: PodCidrPool, cidr: string): readonly number[] {
  const network = parseNetwork(cidr)
  if (network?.address.family !== pool.family) return []
  const [first = 0, last = 0] = boundsOf(network).map((address) => {
    return Number(address / pool.rangeSize - pool.firstAddress / pool.rangeSize)
  })
  const from = Math.max(first, 0)
  return Array.from({ length: Math.min(last, pool.ranges - 1) - from + 1 }, (_, at) => from + at)
}

function noneLeft(pool: PodCidrPool, node: Node): KubeEventDraft {
  const message = `Node ${node.metadata.name} status is now: CIDRNotAvailable; all ${pool.ranges} ranges of ${pool.cidr} are taken`
  return { ...warning('CIDRNotAvailable', message), about: node }
}
