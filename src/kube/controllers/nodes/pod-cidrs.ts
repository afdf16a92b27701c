import { boundsOf, parseNetwork } from '../../api/addresses.ts'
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

const CLUSTER_CIDR = '10.244.0.0/16'
const FIRST_ADDRESS = 0x0a_f4_00_00
const RANGES = 256
const RANGE_SIZE = 256

/** Gives each node a /24 that no other has. Its memory is the uids of the nodes that got none. */
export const podCidrs: Controller = defineSingleton<ReadonlySet<string>>({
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
    const free = waiting.length === 0 ? [] : freeRanges(nodes)
    const left = waiting.slice(free.length)
    return {
      // One at a time: a range is not offered to a second node while the first write may yet land.
      writes: waiting.slice(0, free.length).map((node, at) => {
        const podCIDR = `10.244.${free[at]}.0/24`
        return patch(Node, node, { spec: { podCIDR, podCIDRs: [podCIDR] } })
      }),
      events: left.filter(({ metadata }) => memory?.has(metadata.uid) !== true).map(noneLeft),
      memory: new Set(left.map(({ metadata }) => metadata.uid)),
    }
  },
})

/** Those after the highest used one come first, since a deleted node's pods may still be there. */
function freeRanges(nodes: readonly Node[]): readonly number[] {
  const used = new Set(
    nodes.flatMap(({ spec }) => spec.podCIDRs ?? spec.podCIDR ?? []).flatMap(rangesIn),
  )
  const start = Math.max(-1, ...used) + 1
  const all = Array.from({ length: RANGES }, (_, at) => (start + at) % RANGES)
  return all.filter((range) => !used.has(range))
}

/** The ranges that a CIDR of any size overlaps. */
function rangesIn(cidr: string): readonly number[] {
  const network = parseNetwork(cidr)
  if (network?.address.family !== 'IPv4') return []
  const [first = 0, last = 0] = boundsOf(network).map((address) => {
    return Math.floor((Number(address) - FIRST_ADDRESS) / RANGE_SIZE)
  })
  const from = Math.max(first, 0)
  return Array.from({ length: Math.min(last, RANGES - 1) - from + 1 }, (_, at) => from + at)
}

function noneLeft(node: Node): Notice {
  const message = `Node ${node.metadata.name} status is now: CIDRNotAvailable; all ${RANGES} ranges of ${CLUSTER_CIDR} are taken`
  return { ...warning('CIDRNotAvailable', message), about: node }
}
