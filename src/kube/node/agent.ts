/**
 * The node agent, which does a kubelet's work: it registers a Node, keeps it alive, and runs the
 * pods that are bound to it.
 *
 * - csi/: the CSI drivers of a real node, and their volumes.
 * - devices/: device plugins, DRA drivers and the pod resources API.
 * - pods/: the pure state machine of a pod, and admission.
 * - probes/: the commands and requests of probes and lifecycle hooks.
 * - runtime/: the interface to a container runtime, and the simulated runtime.
 * - static/: the pods that a node runs from its own files, and their mirrors in the API.
 * - stats/: the metrics of the node, its pods and their containers, read on request.
 * - upkeep/: what a real node measures: eviction, image collection and log rotation.
 */
import { setMaxListeners } from 'node:events'
import { errorText, retryUntilAborted, type BackoffDelays } from '../../base/index.ts'
import { Node, Pod } from '../api/generated/core.ts'
import { MIRROR } from '../api/objects/pods.ts'
import { keyOf } from '../api/objects/resource.ts'
import type { ObjectLabels } from '../api/objects/selectors.ts'
import { formatQuantity, parseQuantity } from '../api/quantity.ts'
import { kubeletVersion } from '../api/version.ts'
import { Informer, type InformerChangeHandler } from '../client/cache/informer.ts'
import type { KubeClientDeps } from '../client/deps.ts'
import { KUBELET_ANNOTATIONS, NodeStatusUpdater, registerNode } from './node-keeper.ts'
import type { NodeHealthTracker } from './node-health.ts'
import { NodePodManager, type NodePodManagerOptions } from './node-pod-manager.ts'
import { nodeStatus, type NodeMachineInfo, type NodeRegistrationInfo } from './node-status.ts'
import { MirrorPods } from './static/mirror-pods.ts'

const CAPACITY = { cpu: '32', memory: '256Gi', 'ephemeral-storage': '1Ti', pods: '110' }
const RETRY: BackoffDelays = { firstMs: 100, maxMs: 5000 }

/** The changes of the objects that concern one node. An {@link Informer} is one. */
export interface NodeObjectFeed<Type> {
  readonly synced: Promise<void>
  /** Reports each known object as new, and then each change. */
  subscribe(onChange: InformerChangeHandler<Type>): unknown
}

/** Options of {@link runNodeAgent}. */
export interface NodeAgentOptions extends NodePodManagerOptions {
  readonly name: string
  /** Quantities that replace or add to the defaults: 32 CPUs, 256Gi of memory and 110 pods. */
  readonly capacity?: Readonly<Record<string, string>> | undefined
  readonly labels?: ObjectLabels | undefined
  readonly ownedLabels?: NodeRegistrationInfo['ownedLabels']
  readonly annotations?: ObjectLabels | undefined
  /** The node's pods and its Node, where agents share watches. By default it watches for itself. */
  readonly feeds?:
    { readonly pods: NodeObjectFeed<Pod>; readonly node: NodeObjectFeed<Node> } | undefined
  /** Absent for a simulated node, which is always healthy. */
  readonly machine?: NodeMachineInfo | undefined
  /** Absent for a simulated node, which runs no build of its own. */
  readonly keelsonVersion?: string
  readonly health?: NodeHealthTracker | undefined
  /** Called before any pod runs. Until the Node is registered, `NodePodManager.node` is a draft. */
  readonly onPods?: ((pods: NodePodManager) => void) | undefined
  /** Called when the Node is registered, before any pod of the API runs. */
  readonly onRegistered?: ((pods: NodePodManager) => void) | undefined
  /** Called when `NodePodManager.node` has changed. */
  readonly onNode?: (() => void) | undefined
}

/** Runs one node until the signal aborts, and leaves its containers running. Waits for the API. */
export async function runNodeAgent(
  outer: KubeClientDeps,
  options: NodeAgentOptions,
): Promise<void> {
  const { name, health } = options
  const deps = { ...outer, log: outer.log.with({ node: name }) }
  setMaxListeners(0, deps.signal)
  const profile = profileOf(options)
  const pods = new NodePodManager(deps, draftOf(profile, deps.clock.wallTime()), options)
  pods.onNetwork(health?.current.networkProblem)
  health?.subscribe(() => pods.onNetwork(health.current.networkProblem))
  options.onPods?.(pods)
  pods.runStaticPods()
  const registered = await register(deps, profile)
  if (registered === undefined) return
  pods.onNode(registered)
  const feeds = options.feeds ?? {
    pods: new Informer(Pod, deps, { fieldSelector: `spec.nodeName=${name}` }),
    node: new Informer(Node, deps, { fieldSelector: `metadata.name=${name}` }),
  }
  const keeper = new NodeStatusUpdater(deps, profile, registered)
  health?.subscribe(() => keeper.onHealth())
  options.onRegistered?.(pods)
  const keeping = keeper.run()
  feeds.node.subscribe((node) => {
    keeper.onNode(node)
    if (node !== undefined) pods.onNode(node)
    options.onNode?.()
  })
  await feeds.pods.synced
  if (!deps.signal.aborted) {
    const { staticPods } = options
    const mirrors = staticPods && new MirrorPods(deps, staticPods, () => pods.node)
    await pods.start(() => feeds.pods.subscribe(distributing(pods, mirrors)))
    mirrors?.run()
  }
  await keeping
}

/** A mirror pod is never run. One change may replace it by an ordinary pod of its name. */
function distributing(
  pods: NodePodManager,
  mirrors: MirrorPods | undefined,
): InformerChangeHandler<Pod> {
  const asMirror = (pod: Pod | undefined): Pod | undefined =>
    mirrors !== undefined && pod?.metadata.annotations?.[MIRROR] !== undefined ? pod : undefined
  return (now, before) => {
    const mirror = asMirror(now) ?? asMirror(before)
    if (mirror !== undefined) mirrors?.onMirror(keyOf(mirror.metadata), asMirror(now))
    pods.onPod(asMirror(now) ? undefined : now, asMirror(before) ? undefined : before)
  }
}

function draftOf(profile: NodeRegistrationInfo, now: number): Node {
  const { name, labels } = profile
  const status = nodeStatus(profile, undefined, now)
  return { metadata: { name, labels }, spec: {}, status } as Node
}

/** Undefined if the signal aborts first. */
function register(deps: KubeClientDeps, profile: NodeRegistrationInfo): Promise<Node | undefined> {
  let logged: string | undefined
  return retryUntilAborted(deps, {
    attempt: () => registerNode(deps, profile),
    pause: RETRY,
    onRetry: (thrown) => {
      const error = errorText(thrown)
      if (error !== logged) deps.log.warn('cannot register; retrying', { error })
      logged = error
    },
  })
}

function profileOf(options: NodeAgentOptions): NodeRegistrationInfo {
  const { name, runtime, capacity, labels, annotations, machine, health } = options
  const { info } = runtime
  const quantities = Object.entries({ ...CAPACITY, ...capacity }).map(([resource, text]) => {
    const quantity = parseQuantity(text)
    if (quantity === undefined)
      throw new Error(`the capacity ${resource}=${text} is not a quantity`)
    return [resource, formatQuantity(quantity)] as const
  })
  return {
    name,
    machine,
    health,
    annotations,
    ...(machine === undefined && { hostIps: info.hostIps, annotations: KUBELET_ANNOTATIONS }),
    labels: {
      'kubernetes.io/hostname': name,
      'kubernetes.io/os': 'linux',
      'kubernetes.io/arch': info.architecture,
      ...info.labels,
      ...labels,
    },
    ownedLabels: options.ownedLabels,
    capacity: Object.fromEntries(quantities),
    ...info.declared,
    nodeInfo: {
      kubeletVersion: kubeletVersion(options.keelsonVersion),
      containerRuntimeVersion: info.version,
      osImage: info.osImage,
      operatingSystem: 'linux',
      architecture: info.architecture,
    },
  }
}
