import { assert } from '../../../base/index.ts'
import { addressText, boundsOf, parseNetwork } from '../../api/addresses.ts'
import { Node } from '../../api/generated/core.ts'
import { oldestFirst } from '../../api/objects/resource.ts'
import { warning, type Notice } from '../../client/events.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  watch,
  type Controller,
} from '../../client/runner/controller.ts'
import { patch } from '../../client/runner/writes.ts'

const RANGE_SIZE = 256

/** The range of all pods, as a number of /24s. */
interface Pool {
  readonly cidr: string
  readonly firstAddress: number
  readonly ranges: number
}

/** The controller with the default of `--cluster-cidr`. */
export const podCidrs = podCidrsOf('10.244.0.0/16')

/** Gives each node a /24 that no other has. Its memory is the uids of the nodes that got none. */
export function podCidrsOf(clusterCidr: string): Controller {
  const pool = poolOf(clusterCidr)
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
      const free = waiting.length === 0 ? [] : freeRanges(pool, nodes)
      const left = waiting.slice(free.length)
      return {
        // One at a time: a range is not offered again while its first write may yet land.
        writes: waiting.slice(0, free.length).map((node, at) => {
          const value = BigInt(pool.firstAddress + (free[at] ?? 0) * RANGE_SIZE)
          const podCIDR = `${addressText({ family: 'IPv4', value })}/24`
          return patch(Node, node, { spec: { podCIDR, podCIDRs: [podCIDR] } })
        }),
        events: left
          .filter(({ metadata }) => memory?.has(metadata.uid) !== true)
          .map((node) => noneLeft(pool, node)),
        memory: new Set(left.map(({ metadata }) => metadata.uid)),
      }
    },
  })
}

function poolOf(cidr: string): Pool {
  const network = parseNetwork(cidr)
  assert(network?.address.family === 'IPv4', 'the range of all pods is an IPv4 CIDR')
  const [first = 0, last = 0] = boundsOf(network).map(Number)
  return { cidr, firstAddress: first, ranges: (last - first + 1) / RANGE_SIZE }
}

/** Those after the highest used one come first, since a deleted node's pods may still be there. */
function freeRanges(pool: Pool, nodes: readonly Node[]): readonly number[] {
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
function rangesIn(pool: Pool, cidr: string): readonly number[] {
  const network = parseNetwork(cidr)
  if (network?.address.family !== 'IPv4') return []
  const [first = 0, last = 0] = boundsOf(network).map((address) => {
    return Math.floor((Number(address) - pool.firstAddress) / RANGE_SIZE)
  })
  const from = Math.max(first, 0)
  return Array.from({ length: Math.min(last, pool.ranges - 1) - from + 1 }, (_, at) => from + at)
}

function noneLeft(pool: Pool, node: Node): Notice {
  const message = `Node ${node.metadata.name} status is now: CIDRNotAvailable; all ${pool.ranges} ranges of ${pool.cidr} are taken`
  return { ...warning('CIDRNotAvailable', message), about: node }
}
