import { ReplicaSet } from '../../../kube/api/generated/apps.ts'
import { ConfigMap, Namespace, Pod } from '../../../kube/api/generated/core.ts'
import { isDeleting, type KubeObject } from '../../../kube/api/objects/resource.ts'
import { beginsDeletion, isLiving, versionsInUse, type KubeInvariantCheck } from './check.ts'
import type { KubeObjectHistory, ObjectLifetime, ObjectTransition } from './kube-object-history.ts'
import { isDeletedByOwner } from './pod-facts.ts'

/**
 * An object that only the garbage collector would delete goes only when it has owners and none of
 * them lives. One that its owner orphaned stays.
 */
export function* judgeCollection(
  step: ObjectTransition,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const object = step.before
  if (object === undefined || !beginsDeletion(step)) return
  if (!isOnlyCollected(step.lifetime, history)) return
  const owners = (object.metadata.ownerReferences ?? []).map(({ uid }) => history.withUid(uid))
  const keepers = owners.filter((owner) => owner && (isLiving(owner) || orphaned(owner, step)))
  const holds = owners.length > 0 && keepers.length === 0
  const text = `a ${object.kind} was deleted although it has a living owner or was orphaned`
  const objects = [object, ...keepers.flatMap((owner) => owner?.object ?? [])]
  yield { rule: 'collected', holds, text, objects }
}

/** Whether neither a user of the run nor the object's controller has a reason to delete it. */
function isOnlyCollected(lifetime: ObjectLifetime, history: KubeObjectHistory): boolean {
  const { object } = lifetime
  const home = history.named(Namespace, object.metadata.namespace ?? '').at(-1)
  if (home !== undefined && !isLiving(home)) return false
  if (object.kind === ConfigMap.kind) return true
  if (object.kind === ReplicaSet.kind) return (object as ReplicaSet).spec.replicas > 0
  if (object.kind !== Pod.kind || !isDeletedByOwner(lifetime as ObjectLifetime<Pod>)) return false
  const set = history.ownerOf(ReplicaSet, object)
  return set !== undefined && !mayHaveSurplus(set, history)
}

/** Whether the ReplicaSet ever had more active pods than a size that is in use. */
function mayHaveSurplus(set: ObjectLifetime<ReplicaSet>, history: KubeObjectHistory): boolean {
  const least = Math.min(...versionsInUse(set).map(({ spec }) => spec.replicas))
  const pods = history.everOwned(Pod, set.object)
  // A stale cache may still show an evicted pod, but never one that the controller deleted.
  const counted = pods.filter((pod) => !isDeletedByOwner(pod))
  return counted.length + 1 > least
}

/** Whether the owner's deletion with the policy `Orphan` began after the object depended on it. */
function orphaned(
  { object: owner, versions }: ObjectLifetime,
  { lifetime }: ObjectTransition,
): boolean {
  const began = versions.find(({ object }) => isDeleting(object))
  const isOrphaning = versions.every(
    ({ object }) => !isDeleting(object) || object.metadata.finalizers?.includes('orphan'),
  )
  const since = lifetime.versions.find(({ object }) => dependsOn(object, owner))
  return isOrphaning && (since?.revision ?? Infinity) < (began?.revision ?? 0)
}

function dependsOn({ metadata }: KubeObject, owner: KubeObject): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) ?? false
}
