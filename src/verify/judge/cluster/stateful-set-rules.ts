import { StatefulSet } from '../../../kube/api/generated/apps.ts'
import { Pod } from '../../../kube/api/generated/core.ts'
import { isTerminal } from '../../../kube/api/objects/pods.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import { claimNamesOf } from '../../../kube/api/objects/volumes.ts'
import { beginsDeletion, isLiving, versionsInUse, type KubeInvariantCheck } from './check.ts'
import type { KubeObjectHistory, ObjectLifetime, ObjectTransition } from './kube-object-history.ts'
import { isDeletedByOwner, isKnownAvailable, wasReady } from './pod-facts.ts'

/** A StatefulSet has one pod per ordinal, and creates and deletes its pods in order. */
export function* judgeOrdinals(
  step: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const pod = step.lifetime.object
  const set = history.ownerOf(StatefulSet, pod)
  if (set === undefined) return
  if (step.before === undefined) {
    yield succession(pod, history)
    if (isOrdered(set.object)) yield waited(set, pod, range(0, ordinalOf(pod)), history)
  } else if (beginsDeletion(step) && isLiving(set) && isDeletedByOwner(step.lifetime)) {
    yield* deletion(set, step.lifetime, history)
  }
}

/** The number at the end of a StatefulSet pod's name. */
export function ordinalOf({ metadata: { name } }: Pod): number {
  return Number(name.slice(name.lastIndexOf('-') + 1))
}

/**
 * The store cannot hold two pods of one name, but a node can still run one that was removed. Only a
 * final phase, which the node agent reports, or a failover shows that it has stopped.
 */
function succession(pod: Pod, history: KubeObjectHistory): KubeInvariantCheck {
  const earlier = history.named(Pod, keyOf(pod.metadata)).at(-2)?.object
  const holds =
    earlier?.spec.nodeName === undefined || isTerminal(earlier) || isFenced(earlier, history)
  const text = 'a StatefulSet replaced a pod that its node may still run'
  return { rule: 'ordinal', holds, text, objects: earlier === undefined ? [] : [earlier, pod] }
}

/** Whether a volume of the pod's has failed over from its node, whose guard kills it before. */
function isFenced(pod: Pod, history: KubeObjectHistory): boolean {
  const born = history.withUid(pod.metadata.uid)?.versions[0]?.revision ?? Infinity
  const claims = claimNamesOf(pod).map((name) => keyOf({ ...pod.metadata, name }))
  return history.ever(VolumePlacement).some(({ versions }) =>
    versions.some(({ revision, object: { spec } }, at) => {
      const former = versions[at - 1]?.object.spec.holder
      const isFailover = spec.origin?.cause === 'failover' && spec.holder !== former
      const isOwn = spec.claim && claims.includes(keyOf(spec.claim))
      return revision > born && isFailover && former === pod.spec.nodeName && isOwn
    }),
  )
}

function* deletion(
  set: ObjectLifetime<StatefulSet>,
  deleted: ObjectLifetime<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  const pod = deleted.object
  const specs = versionsInUse(set).map(({ spec }) => spec)
  const sizes = specs.map(({ replicas }) => replicas)
  const ordinal = ordinalOf(pod)
  if (isOrdered(set.object)) {
    const surplusFrom = Math.max(ordinal + 1, ...sizes)
    const higher = history.owned(Pod, set.object).filter((one) => ordinalOf(one) >= surplusFrom)
    const text = `a StatefulSet deleted ${pod.metadata.name} before a surplus pod above it was gone`
    yield { rule: 'order', holds: higher.length === 0, text, objects: [set.object, ...higher] }
  }
  // Below every size in use, only a rolling update explains the deletion.
  if (ordinal >= Math.min(...sizes)) return
  const partitions = specs.map((spec) => spec.updateStrategy.rollingUpdate?.partition ?? 0)
  const text = `a StatefulSet deleted ${pod.metadata.name}, which is below its partition`
  yield { rule: 'order', holds: ordinal >= Math.min(...partitions), text, objects: [set.object] }
  if (!isOrdered(set.object) && !isKnownAvailable(deleted, set, history)) return
  const above = range(ordinal + 1, Math.min(...sizes))
  yield { ...waited(set, pod, above, history), rule: 'unavailable' }
}

/**
 * A stale cache may show a pod as ready that once was, unless the controller itself deleted it. The
 * pods of a deleted set are deleted by the garbage collector, which the controller may not know.
 */
function waited(
  lifetime: ObjectLifetime<StatefulSet>,
  pod: Pod,
  ordinals: readonly number[],
  history: KubeObjectHistory,
): KubeInvariantCheck {
  const set = lifetime.object
  const missing = ordinals.filter((ordinal) => {
    const last = history.named(Pod, `${keyOf(set.metadata)}-${ordinal}`).at(-1)
    return last === undefined || !wasReady(last) || (isLiving(lifetime) && isDeletedByOwner(last))
  })
  const text = `a StatefulSet went on to ${pod.metadata.name} before ordinal ${missing.join()} was ready`
  const objects = [set, ...history.owned(Pod, set)]
  return { rule: 'order', holds: missing.length === 0, text, objects }
}

function isOrdered({ spec }: StatefulSet): boolean {
  return spec.podManagementPolicy === 'OrderedReady'
}

function range(from: number, to: number): readonly number[] {
  return Array.from({ length: Math.max(0, to - from) }, (_, at) => from + at)
}
