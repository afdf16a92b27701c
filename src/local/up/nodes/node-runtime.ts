import { join } from 'node:path'
import { textOrEmpty } from '../../../os/index.ts'
import {
  MACHINES_DIR,
  NODE_COUNT_FILE,
  REAL_NODE_PREFIX,
  SIMULATED_NODE_PREFIX,
} from '../../../machines/layout/node-names.ts'
import { nodeNames } from '../../../kube/control-plane/process/node-names.ts'

/** Each real node costs about 120 MiB before it runs a pod. */
const REAL_NODES_MAX = 16

const GET_IDS = 'install newuidmap, and give this user a range in /etc/subuid and /etc/subgid'
/** A user who restarts would otherwise create the objects again, and get `already exists`. */
const OBJECTS_STAY = 'A restart keeps your objects, so do not create them again'
const NO_IDS =
  'pods are simulated: this user has no subordinate ids, without which most images, such as ' +
  `nginx, fail. For real containers, ${GET_IDS}; for images that run only as root, pass ` +
  `--runtime containerd. ${OBJECTS_STAY}`
const ONLY_ROOT =
  'containers and the files of their images can belong only to root, so most images, such as ' +
  `nginx, fail: ${GET_IDS}, or pass --runtime simulated. ${OBJECTS_STAY}`

/** The nodes of `keelson up`, and what runs their pods. */
export interface UpNodeRuntimeChoice {
  readonly runtime: 'containerd' | 'simulated'
  readonly names: readonly string[]
  /** Why `auto` chose simulated nodes, or what real nodes cannot do. */
  readonly warning?: string
}

/**
 * Resolves `--runtime` and `--nodes`, which by default keeps the real nodes that `dir` has. Throws
 * if containerd cannot run, but was asked for or has run there.
 */
export async function planNodes(
  asked: string,
  given: number | undefined,
  dir: string,
): Promise<UpNodeRuntimeChoice> {
  const earlier = Number(textOrEmpty(join(dir, MACHINES_DIR, NODE_COUNT_FILE))) || 0
  const count = given ?? (asked === 'simulated' || earlier === 0 ? 1 : earlier)
  const simulated = {
    runtime: 'simulated',
    names: nodeNames(SIMULATED_NODE_PREFIX, count),
  } as const
  if (asked === 'simulated' || count === 0) return simulated
  const { findObstacle } = await import('../lan/requirements.ts')
  const tooMany = `at most ${REAL_NODES_MAX} nodes can run containers; lower --nodes`
  const obstacle = count > REAL_NODES_MAX ? tooMany : await findObstacle()
  if (obstacle === undefined) {
    const real = { runtime: 'containerd', names: nodeNames(REAL_NODE_PREFIX, count) } as const
    const { lacksSubordinateIds } = await import('../../../machines/doctor/host-checks/rootless.ts')
    if (!(await lacksSubordinateIds())) return real
    // Nodes of an earlier run may have pods and volumes, which simulated ones would replace.
    const isChosen = asked === 'containerd' || earlier > 0
    return isChosen ? { ...real, warning: ONLY_ROOT } : { ...simulated, warning: NO_IDS }
  }
  if (asked === 'containerd') throw new Error(`cannot use --runtime containerd: ${obstacle}`)
  if (earlier > 0) {
    const advice = 'To delete them and their pods, pass --runtime simulated'
    throw new Error(`cannot start this cluster's real nodes: ${obstacle}. ${advice}`)
  }
  return { ...simulated, warning: `pods are simulated: ${obstacle}` }
}
