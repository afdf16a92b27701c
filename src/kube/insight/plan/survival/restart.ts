// Whether the pods of a lost machine would run again without a user's help. Pure.
import { Node, PersistentVolume, type Pod } from '../../../api/generated/core.ts'
import { nodeOfVolume, VOLUME_MARKS } from '../../../api/objects/local-volumes.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isActive } from '../../../api/objects/pods.ts'
import { addAmounts, allocatableOf, type ResourceAmounts } from '../../../api/objects/requests.ts'
import { lackingResources, podRequests } from '../../../api/objects/requests.ts'
import { fitsNodeAffinity } from '../../../api/objects/selectors.ts'
import { untoleratedTaints } from '../../../api/objects/taints.ts'
import { lackOfImage } from '../images.ts'
import { allOf, type SettledPlanSandboxState } from '../report/course.ts'

/** The nodes that run, each with its pods. */
export interface RunningNodesAndPods {
  readonly nodes: readonly Node[]
  readonly podsOn: ReadonlyMap<string, readonly Pod[]>
}

/** A pod whose successor would not run. */
export interface UnreplaceablePod {
  readonly pod: Pod
  readonly why: string
}

/**
 * Places the successors of all pods of a lost node, and finds the first of `missed` that would not
 * run. Pods of one priority come in any order, so this assumes that the missed ones come last.
 */
export function obstacleToRestart(
  all: SettledPlanSandboxState,
  { nodes, podsOn }: RunningNodesAndPods,
  lost: string,
  missed: readonly Pod[],
): UnreplaceablePod | undefined {
  const usage = new Map<Node, Map<string, number>>()
  const usedOn = (node: Node): Map<string, number> => {
    return usage.getOrInsertComputed(node, () =>
      totalRequests(podsOn.get(node.metadata.name) ?? []),
    )
  }
  const place = (pod: Pod): string | undefined => {
    const allowed = allowedNodes(all, nodes, pod)
    if (typeof allowed === 'string') return allowed
    const requests = podRequests(pod.spec)
    const roomy = allowed
      .map((node) => ({ node, used: usedOn(node), size: allocatableOf(node) }))
      .filter(({ used, size }) => lackingResources(requests, used, size).length === 0)
      .toSorted((a, b) => loadOf(a.used, a.size) - loadOf(b.used, b.size))
    const [emptiest] = roomy
    if (emptiest === undefined) return `the other nodes have no room for all pods of ${lost}`
    const lackOn = (node: Node): string | undefined =>
      missed.includes(pod) ? lackOfImage(pod, node, allOf(all, Node)) : undefined
    const chosen = roomy.find(({ node }) => !lackOn(node)) ?? emptiest
    addAmounts(chosen.used, requests)
    return lackOn(chosen.node)
  }
  const others = (podsOn.get(lost) ?? []).filter((pod) => isActive(pod) && !missed.includes(pod))
  const queue = [...others, ...missed].toSorted(
    (a, b) => (b.spec.priority ?? 0) - (a.spec.priority ?? 0),
  )
  for (const pod of queue) {
    const why = place(pod)
    if (why !== undefined && missed.includes(pod)) return { pod, why }
  }
  return undefined
}

function totalRequests(pods: readonly Pod[]): Map<string, number> {
  const total = new Map<string, number>()
  for (const { spec } of pods) addAmounts(total, podRequests(spec))
  return total
}

/** The scheduler prefers the node with the smallest requested share of CPU and memory. */
function loadOf(used: ResourceAmounts, size: ResourceAmounts): number {
  const share = (name: string): number => (used.get(name) ?? 0) / (size.get(name) || 1)
  return share('cpu') + share('memory')
}

/** The nodes that would admit a pod's successor, or why there are none. */
function allowedNodes(
  all: SettledPlanSandboxState,
  nodes: readonly Node[],
  pod: Pod,
): readonly Node[] | string {
  const { spec } = pod
  const kind = controllerOf(pod)?.kind
  if (kind === undefined || kind === 'DaemonSet' || kind === Node.kind) {
    return 'no controller would start it on another node'
  }
  const replicas = replicaNodes(all, pod)
  if (replicas.includes(undefined)) return 'its volume has no replica that would take over'
  // The failover of a volume is what tells that the pod has ended.
  if (kind === 'StatefulSet' && replicas.length === 0) {
    return 'a StatefulSet waits until the lost node is tainted or removed'
  }
  const others = nodes.filter(({ metadata: { name }, spec: { unschedulable } }) => {
    return name !== spec.nodeName && !unschedulable && replicas.every((one) => one === name)
  })
  const allowed = others.filter((node) => {
    const taints = untoleratedTaints(node.spec.taints, spec.tolerations, [
      'NoSchedule',
      'NoExecute',
    ])
    return taints.length === 0 && fitsNodeAffinity(spec, node)
  })
  return allowed.length === 0 ? 'it may run on no other node' : allowed
}

/** For each of a pod's local volumes, the node whose replica would take over. */
function replicaNodes(
  all: SettledPlanSandboxState,
  { metadata, spec }: Pod,
): readonly (string | undefined)[] {
  const claims = (spec.volumes ?? []).flatMap((one) => one.persistentVolumeClaim?.claimName ?? [])
  if (claims.length === 0) return []
  return allOf(all, PersistentVolume)
    .filter((volume) => nodeOfVolume(volume) !== undefined && volume.status.phase === 'Bound')
    .filter(({ spec: { claimRef } }) => claimRef?.namespace === metadata.namespace)
    .filter(({ spec: { claimRef } }) => claims.includes(claimRef?.name ?? ''))
    .map((volume) => volume.metadata.annotations?.[VOLUME_MARKS.copy])
}
