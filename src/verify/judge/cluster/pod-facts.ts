import type { DaemonSet, StatefulSet } from '../../../kube/api/generated/apps.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { conditionOf, isTrue } from '../../../kube/api/objects/conditions.ts'
import { isReady, isTerminal } from '../../../kube/api/objects/pods.ts'
import { isDeleting } from '../../../kube/api/objects/resource.ts'
import { isLiving } from './check.ts'
import { stateAt, type KubeObjectHistory, type ObjectLifetime } from './kube-object-history.ts'

/** Whether the pod was ready at any time, so that a stale cache may still show it so. */
export function wasReady({ versions }: ObjectLifetime<Pod>): boolean {
  return versions.some(({ object }) => isReady(object))
}

/** Whether the pod is ready and not being deleted. */
export function isHealthy(pod: Pod): boolean {
  return isReady(pod) && !isDeleting(pod)
}

/** The pod as it was when its deletion began, or else its last state. */
export function atDeletion({ versions, object }: ObjectLifetime<Pod>): Pod {
  return versions.find((version) => isDeleting(version.object))?.object ?? object
}

/** Why something other than its owner is ending the pod, such as `EvictionByEvictionAPI`. */
export function disruptionOf({ status: { conditions } }: Pod): string | undefined {
  if (!isTrue(conditions, 'DisruptionTarget')) return undefined
  return conditionOf(conditions, 'DisruptionTarget')?.reason
}

/**
 * Whether its controller or the garbage collector deleted the pod before it finished. The users of
 * a run only evict, and every other deleter first sets the condition `DisruptionTarget`.
 */
export function isDeletedByOwner(lifetime: ObjectLifetime<Pod>): boolean {
  const last = atDeletion(lifetime)
  return !isLiving(lifetime) && !isTerminal(last) && disruptionOf(last) === undefined
}

/**
 * A controller may delete a pod freely while its cache shows it as unavailable. That is ruled out
 * if it has since reported all its pods as available, and the pod stayed ready.
 */
export function isKnownAvailable(
  pod: ObjectLifetime<Pod>,
  set: ObjectLifetime<DaemonSet | StatefulSet>,
  history: KubeObjectHistory,
): boolean {
  const living = pod.versions.filter(({ object }) => !isDeleting(object))
  const since = living.find(({ object }) => isReady(object))?.revision ?? Infinity
  if (living.some(({ object, revision }) => revision > since && !isReady(object))) return false
  const until = pod.versions[living.length]?.revision ?? Infinity
  const pods = history.everOwned(Pod, set.object)
  return set.versions.some(({ object: { status }, revision }) => {
    if (revision < since || revision > until) return false
    const [available, all] =
      'desiredNumberScheduled' in status
        ? [status.numberAvailable, status.desiredNumberScheduled]
        : [status.availableReplicas, status.replicas]
    return available === all && all === pods.filter((one) => wasLivingAt(one, revision)).length
  })
}

function wasLivingAt(pod: ObjectLifetime<Pod>, revision: number): boolean {
  const then = stateAt(pod, revision)
  return then !== undefined && !isDeleting(then)
}
