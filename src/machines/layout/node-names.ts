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

/** The file in the cluster's directory with its address ranges, unless they are the defaults. */
export const RANGES_FILE = 'ranges.json'

/** The file in the cluster's directory with the `--like` and `--disable` of its last run. */
export const LIKE_FILE = 'like.json'

/** The folder of the registry's images, in the cluster's directory. */
export const REGISTRY_DIR = 'registry'

/** The registry's log, in the cluster's directory. */
export const REGISTRY_LOG = 'registry.log'

/** Begins the name of the folder in which `up --restore` builds a cluster. A pid follows. */
export const RESTORING_PREFIX = '.restoring-'

/** Ends that folder's name once the cluster in it is complete, and is being moved into place. */
export const RESTORED_SUFFIX = '-complete'

/** A node that runs containers, as `up` shows it. */
export interface UpNodeView {
  readonly name: string
  readonly ip: string
  readonly state: 'ready' | 'not ready' | 'paused' | 'isolated' | 'stopped'
}
