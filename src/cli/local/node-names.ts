import { InvalidArgumentError } from 'commander'

/** The nodes of `keelson up` are `sim-1`, `sim-2` and so on. */
export const UP_NODE_PREFIX = 'sim-'

/** The log of those nodes, in the cluster's directory. */
export const NODES_LOG = 'nodes.log'

/** The largest cluster that Kubernetes supports. */
const NODES_MAX = 5000

/** The names of `count` nodes, numbered from 1. */
export function nodeNames(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at + 1}`)
}

/** A parser of a number of nodes that is at least `least`. */
export function nodeCount(least: number): (text: string) => number {
  return (text) => {
    const count = /^\d+$/.test(text) ? Number(text) : NaN
    if (count >= least && count <= NODES_MAX) return count
    throw new InvalidArgumentError(`want a number from ${least} to ${NODES_MAX}`)
  }
}
