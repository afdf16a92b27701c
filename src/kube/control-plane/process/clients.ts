import { stderrLog } from '../../../os/index.ts'
import { checkChoices } from './check-settings.ts'
import {
  kubeLog,
  openComponent,
  openKubeconfig,
  type ClusterSelectionFlags,
} from './remote-deps.ts'
import { nodeNames } from './node-names.ts'

// The parts of the cluster as clients of any Kubernetes. Each runs until SIGINT or SIGTERM, and
// imports only its own code.

/** `entries` are those of `--controllers`. */
export async function runControllersAlone(
  flags: ClusterSelectionFlags,
  entries: readonly string[],
): Promise<void> {
  await checkChoices({ controllers: entries })
  const { selectControllers } = await import('../controller-selection.ts')
  const controllers = selectControllers(entries)
  if (controllers.length === 0) throw new Error('--controllers chooses no controller')
  const { runControllerManager } = await import('../../controllers/index.ts')
  const { deps, holder, access } = await openComponent(flags, 'kube-controller-manager')
  await runControllerManager(deps, { holder, controllers, rootCa: access.ca }).stopped
}

export async function runSchedulerAlone(flags: ClusterSelectionFlags): Promise<void> {
  const { runScheduler } = await import('../../scheduler/scheduler.ts')
  const { deps, holder } = await openComponent(flags, 'kube-scheduler')
  await runScheduler(deps, { holder }).stopped
}

export async function runNodesAlone(
  flags: ClusterSelectionFlags,
  prefix: string,
  count: number,
): Promise<void> {
  const { runSimulatedNodes } = await import('../../node/simulated-nodes.ts')
  const log = kubeLog()
  const { deps, access } = await openKubeconfig(flags, 'kubelet', log)
  log.info('starting simulated nodes; their pods run no containers', { count, server: access.url })
  await runSimulatedNodes(deps, { names: nodeNames(prefix, count) })
}

/** `onStart` gets the URL of the API. */
export async function runFakeNodeAlone(
  flags: ClusterSelectionFlags,
  name: string,
  onStart: (url: string) => void,
): Promise<void> {
  const { runFakeNode } = await import('../../node/fake-node.ts')
  const log = stderrLog('keelson object fake-node')
  const { deps, access } = await openKubeconfig(flags, 'fake-node', log)
  onStart(access.url)
  await runFakeNode(deps, name)
}
