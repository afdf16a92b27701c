import { writeFileSync } from 'node:fs'
import type { Log } from '../../../base/index.ts'
import { connect } from '../../../client/index.ts'
import { csi } from '../../../kube/addons/csi-controllers/addon.ts'
import { simulatedVolumes } from '../../../kube/addons/local-volumes/addon.ts'
import { Node, ServiceAccount } from '../../../kube/api/generated/core.ts'
import { isTrue } from '../../../kube/api/objects/conditions.ts'
import type { KubeObject, Resource } from '../../../kube/api/objects/resource.ts'
import { MASTERS } from '../../../kube/apiserver/authn/user.ts'
import {
  inMemoryTransport,
  readRanges,
  type ApiRequestPipeline,
} from '../../../kube/apiserver/index.ts'
import type { ApiServerKeys } from '../../../kube/pki/api-certificate-authority.ts'
import { ApiClient } from '../../../kube/client/api-client.ts'
import { withInformers, type KubeComponentDeps } from '../../../kube/client/cache/informers.ts'
import { KubeClient } from '../../../kube/client/kube-client.ts'
import { startControlPlane } from '../../../kube/control-plane/control-plane.ts'
import { kubeconfigText } from '../../../kube/control-plane/kubeconfig-text.ts'
import { ApiListener } from '../../../kube/control-plane/api-listener.ts'
import { CONTROLLERS } from '../../../kube/controllers/index.ts'
import { runSimulatedNodes } from '../../../kube/node/simulated-nodes.ts'
import { realClock, realRandom } from '../../../os/index.ts'

const ADMIN = { name: 'admin', groups: [MASTERS] }
/** Long enough for thousands of nodes on a busy machine. */
const READY_LIMIT_MS = 120_000

/** Options of {@link startKubernetes}. */
export interface TestKubernetesOptions {
  readonly storeUrls: readonly string[]
  /** The file to write. */
  readonly kubeconfig: string
  readonly keys: ApiServerKeys
  readonly nodes: number
  readonly controllers: boolean
}

/**
 * Runs a control plane and simulated nodes until the process ends. Resolves with an administrator's
 * client when they work. Without controllers and nodes, nothing is stored before a request.
 */
export async function startKubernetes(
  options: TestKubernetesOptions,
  log: Log,
): Promise<KubeClient> {
  const { keys, controllers } = options
  const listener = await ApiListener.listen('https://127.0.0.1:0')
  const { api, ready } = await startControlPlane(
    {
      listeners: [listener],
      keys,
      tlsSans: [],
      main: connect({ endpoints: options.storeUrls, log }),
      components: {
        holder: 'keelson-testing',
        controllers: controllers ? CONTROLLERS : [],
        runsScheduler: controllers,
        // Suites that were written for kind expect a default StorageClass.
        addons: controllers && options.nodes > 0 ? [csi, simulatedVolumes] : [],
      },
      ranges: readRanges(),
    },
    { clock: realClock, log },
  )
  const kubeconfig = await kubeconfigText(keys.main, listener.url, ADMIN)
  writeFileSync(options.kubeconfig, kubeconfig, { mode: 0o600 })
  await ready
  await Promise.all([
    controllers && untilControllersWork(depsOf(api, 'keelson-testing', log)),
    options.nodes > 0 && startNodes(depsOf(api, 'kubelet', log), options.nodes),
  ])
  return clientOf(api, 'keelson-testing')
}

function untilControllersWork(deps: KubeComponentDeps): Promise<void> {
  return until(deps, ServiceAccount, 'the controllers have not started', ({ metadata }) => {
    return metadata.namespace === 'default' && metadata.name === 'default'
  })
}

function startNodes(deps: KubeComponentDeps, count: number): Promise<void> {
  const names = Array.from({ length: count }, (_, at) => `sim-${at + 1}`)
  void runSimulatedNodes(deps, { names })
  const missing = new Set(names)
  return until(deps, Node, 'the nodes are not ready', ({ metadata, status }) => {
    if (isTrue(status.conditions, 'Ready')) missing.delete(metadata.name)
    return missing.size === 0
  })
}

/** Resolves at the first object or change for which `isDone` is true. */
async function until<Type extends KubeObject>(
  { informers, clock }: KubeComponentDeps,
  resource: Resource<Type>,
  problem: string,
  isDone: (object: Type) => boolean,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const late = `${problem} after ${READY_LIMIT_MS / 1000} s; the option verbose shows the log`
  const timer = clock.after(READY_LIMIT_MS, () => reject(new Error(late)))
  const unsubscribe = informers.of(resource).subscribe((now) => {
    if (now !== undefined && isDone(now)) resolve()
  })
  await promise
  timer.cancel()
  unsubscribe()
}

function depsOf(api: ApiRequestPipeline, name: string, log: Log): KubeComponentDeps {
  const { signal } = new AbortController()
  const client = clientOf(api, name)
  return withInformers({ client, clock: realClock, random: realRandom(), log, signal })
}

function clientOf(api: ApiRequestPipeline, name: string): KubeClient {
  const transport = inMemoryTransport(api, ADMIN)
  return new KubeClient(new ApiClient({ transport, clock: realClock, name }))
}
