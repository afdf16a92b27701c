import type { Pod } from '../../../api/generated/core.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { compareText, type KubeObject, type Resource } from '../../../api/objects/resource.ts'
import { refText, type PlanObjectRef } from '../model/index.ts'

/** A write of a pod. */
export interface PlanSandboxPodWrite {
  readonly now: Pod | undefined
  readonly before: Pod | undefined
}

/** A write that a controller keeps trying. */
export interface PlanSandboxRefusedWrite {
  /** The pod that is not evicted, or the owner of the object that is not created. */
  readonly uid: string
  readonly isEviction: boolean
  readonly message: string
}

/** A settled cluster. */
export interface SettledPlanSandboxState {
  /** By UID. Of the kinds that no controller reads, only the metadata. */
  readonly objects: ReadonlyMap<string, KubeObject>
  readonly refusals: readonly PlanSandboxRefusedWrite[]
}

/** What followed a change. */
export interface PlanSandboxChangeHistory {
  readonly before: SettledPlanSandboxState
  readonly after: SettledPlanSandboxState
  /** In the order of the store. */
  readonly podChanges: readonly PlanSandboxPodWrite[]
  /** The last version of each object that ever existed, by UID. */
  readonly everything: ReadonlyMap<string, KubeObject>
  /** The nodes that fell silent with the change. */
  readonly lost: ReadonlySet<string>
}

/** The objects of one resource at a moment. */
export function allOf<Type extends KubeObject>(
  moment: SettledPlanSandboxState,
  resource: Resource<Type>,
): Type[] {
  const { apiVersion, kind } = resource
  const isOne = (one: KubeObject): one is Type => one.kind === kind && one.apiVersion === apiVersion
  return [...moment.objects.values()].filter(isOne)
}

/** Names an object. */
export function refOf({ kind, metadata: { namespace, name } }: KubeObject): PlanObjectRef {
  return { kind, namespace, name }
}

/** The owner whose pods count together: a Deployment and not its ReplicaSet. Or else the object. */
export function workloadOf(
  object: KubeObject,
  everything: PlanSandboxChangeHistory['everything'],
): PlanObjectRef {
  // An adopted pod counts for its last owner all along.
  const owner = controllerOf(everything.get(object.metadata.uid) ?? object)
  if (
    owner === undefined ||
    owner.kind === 'Node' ||
    !['Pod', 'ReplicaSet'].includes(object.kind)
  ) {
    return refOf(object)
  }
  const known = everything.get(owner.uid)
  if (known !== undefined && known.kind !== object.kind && known.kind !== 'Pod') {
    return workloadOf(known, everything)
  }
  return { kind: owner.kind, namespace: object.metadata.namespace, name: owner.name }
}

/** Orders by namespace, and then by kind and name. */
export function byRef(a: PlanObjectRef, b: PlanObjectRef): number {
  return compareText(a.namespace ?? '', b.namespace ?? '') || compareText(refText(a), refText(b))
}
