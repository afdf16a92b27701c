// Whether the pod of a lost machine would run again without a user's help. Pure.
import { Node, PersistentVolume, type Pod } from '../../../kube/api/generated/core.ts'
import { nodeOfVolume, VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { controllerOf } from '../../../kube/api/objects/owners.ts'
import { addAmounts, allocatableOf } from '../../../kube/api/objects/requests.ts'
import { lackingResources, podRequests } from '../../../kube/api/objects/requests.ts'
import { fitsNodeAffinity } from '../../../kube/api/objects/selectors.ts'
import { untoleratedTaints } from '../../../kube/api/objects/taints.ts'
import { lackOfImage } from '../images.ts'
import { allOf, type Moment } from '../report/course.ts'

/** The nodes that run, each with its pods. */
export interface Running {
  readonly nodes: readonly Node[]
  readonly podsOn: ReadonlyMap<string, readonly Pod[]>
}

/** Why no other node would run a pod's successor. It does not look at other pods' successors. */
export function obstacleToRestart(
  all: Moment,
  { nodes, podsOn }: Running,
  pod: Pod,
): string | undefined {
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
  if (allowed.length === 0) return 'it may run on no other node'
  const roomy = allowed.filter((node) => {
    const used = new Map<string, number>()
    for (const one of podsOn.get(node.metadata.name) ?? []) addAmounts(used, podRequests(one.spec))
    return lackingResources(podRequests(spec), used, allocatableOf(node)).length === 0
  })
  if (roomy.length === 0) return 'no other node has room for it'
  const lacks = roomy.map((node) => lackOfImage(pod, node, allOf(all, Node)))
  return lacks.every(Boolean) ? lacks[0] : undefined
}

/** For each of a pod's local volumes, the node whose replica would take over. */
function replicaNodes(all: Moment, { metadata, spec }: Pod): readonly (string | undefined)[] {
  const claims = (spec.volumes ?? []).flatMap((one) => one.persistentVolumeClaim?.claimName ?? [])
  if (claims.length === 0) return []
  return allOf(all, PersistentVolume)
    .filter((volume) => nodeOfVolume(volume) !== undefined && volume.status.phase === 'Bound')
    .filter(({ spec: { claimRef } }) => claimRef?.namespace === metadata.namespace)
    .filter(({ spec: { claimRef } }) => claims.includes(claimRef?.name ?? ''))
    .map((volume) => volume.metadata.annotations?.[VOLUME_MARKS.copy])
}
