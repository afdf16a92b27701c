import { InvalidArgumentError } from 'commander'

/** The simulated nodes of `keelson up` are `sim-1`, `sim-2` and so on. */
export const SIMULATED_NODE_PREFIX = 'sim-'

/** Its nodes that run containers are `node-1`, `node-2` and so on. */
export const REAL_NODE_PREFIX = 'node-'

/** Marks the nodes of `up`. A user's node may have a name like theirs, and must stay. */
export const OWN_LABEL = 'keelson.io/up'

/** The log of the simulated nodes, in the cluster's directory. */
export const NODES_LOG = 'nodes.log'

/** The folder of the nodes that run containers, in the cluster's directory. */
export const MACHINES_DIR = 'machines'

/** The file in that folder with the number of real nodes that ran last. */
export const NODE_COUNT_FILE = 'count'

/** The folder of the registry's images, in the cluster's directory. */
export const REGISTRY_DIR = 'registry'

/** The registry's log, in the cluster's directory. */
export const REGISTRY_LOG = 'registry.log'

/** Begins the name of the folder in which `up --restore` builds a cluster. A pid follows. */
export const RESTORING_PREFIX = '.restoring-'

/** Ends that folder's name once the cluster in it is complete, and is being moved into place. */
export const RESTORED_SUFFIX = '-complete'

/** A node that runs containers, as `up` shows it. */
export interface NodeView {
  readonly name: string
  readonly ip: string
  readonly state: 'ready' | 'not ready' | 'paused' | 'isolated' | 'stopped'
}

/** The largest cluster that Kubernetes supports. */
const NODES_MAX = 5000
/** A node's name is also a label value, which has at most 63 characters. */
const PREFIX_LENGTH_MAX = 59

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

/** Parses the start of node names, which must be valid once a number follows. */
export function nodePrefix(text: string): string {
  if (text.length <= PREFIX_LENGTH_MAX && /^[a-z0-9][-a-z0-9]*$/.test(text)) return text
  const form = `at most ${PREFIX_LENGTH_MAX} lower-case letters, digits and dashes`
  throw new InvalidArgumentError(`want ${form}, such as node-`)
}
