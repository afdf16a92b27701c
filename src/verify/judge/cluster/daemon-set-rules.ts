import { DaemonSet } from '../../../kube/api/generated/apps.ts'
import { Node, Pod } from '../../../kube/api/generated/core.ts'
import { isActive } from '../../../kube/api/objects/pods.ts'
import { beginsDeletion, isLiving, versionsInUse, type KubeInvariantCheck } from './check.ts'
import type { KubeObjectHistory, ObjectLifetime, ObjectTransition } from './kube-object-history.ts'
import { isDeletedByOwner, isKnownAvailable, wasReady } from './pod-facts.ts'

const UNREACHABLE = 'node.kubernetes.io/unreachable'

/** A DaemonSet has one pod per node, or two in a surge, and updates only a few nodes at once. */
export function* judgeDaemons(
  step: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const pod = step.lifetime.object
  const set = history.ownerOf(DaemonSet, pod)
  if (set === undefined) return
  const updates = versionsInUse(set).map(({ spec }) => spec.updateStrategy.rollingUpdate)
  if (step.before === undefined) {
    const most = updates.some((update) => Number(update?.maxSurge) > 0) ? 2 : 1
    const pods = history
      .owned(Pod, set.object)
      .filter((one) => isActive(one) && nodeOf(one) === nodeOf(pod))
    const text = `a DaemonSet created active pod number ${pods.length} for ${nodeOf(pod)}`
    yield { rule: 'surge', holds: pods.length <= most, text, objects: [set.object, ...pods] }
  } else if (beginsDeletion(step) && isLiving(set) && isDeletedByOwner(step.lifetime)) {
    const most = Math.max(...updates.map((update) => Number(update?.maxUnavailable ?? 0)))
    const down = takenDown(set, history)
    const text = `a DaemonSet took down ${down.length} nodes at once, and may take ${most}`
    yield { rule: 'unavailable', holds: down.length <= most, text, objects: [set.object, ...down] }
  }
}

/** The node that a DaemonSet's pod is meant for, whether or not it is bound yet. */
export function nodeOf({ spec }: Pod): string | undefined {
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  return spec.nodeName ?? required?.nodeSelectorTerms[0]?.matchFields?.[0]?.values?.[0]
}

/** The available pods that the controller deleted, and whose node has had no ready one since. */
function takenDown(set: ObjectLifetime<DaemonSet>, history: KubeObjectHistory): readonly Pod[] {
  const pods = history.everOwned(Pod, set.object)
  const isReplaced = (old: ObjectLifetime<Pod>): boolean =>
    pods.some(
      (other) =>
        nodeOf(other.object) === nodeOf(old.object) &&
        wasReady(other) &&
        (pods.indexOf(other) > pods.indexOf(old) || isLiving(other)),
    )
  return pods
    .filter(
      (pod) => isDeletedByOwner(pod) && isKnownAvailable(pod, set, history) && !isReplaced(pod),
    )
    .filter((pod) => !lostItsNode(pod, history))
    .map(({ object }) => object)
}

/** An unreachable node is not to have a new pod, so it does not count toward `maxUnavailable`. */
function lostItsNode(
  { object, versions }: ObjectLifetime<Pod>,
  history: KubeObjectHistory,
): boolean {
  const createdAt = versions[0]?.revision ?? 0
  const node = history.named(Node, nodeOf(object) ?? '').at(-1)
  return (node?.versions ?? []).some(({ object: { spec }, revision }) => {
    return revision > createdAt && spec.taints?.some(({ key }) => key === UNREACHABLE) === true
  })
}
