import { isDeleting, type KubeObject, type Resource } from '../../../kube/api/objects/resource.ts'
import {
  exists,
  type KubeObjectHistory,
  type ObjectLifetime,
  type ObjectTransition,
} from './kube-object-history.ts'

/**
 * The rules of a cluster.
 * - `surge`: a workload has more replicas than its strategy allows.
 * - `unavailable`: a controller took down more available pods than its strategy allows.
 * - `ordinal`: two pods of one StatefulSet ordinal may run at once.
 * - `order`: a StatefulSet created or deleted its pods out of order.
 * - `overcommit`: the pods bound to a node request more than it has.
 * - `device`: two claims have one device, or a pod may run without the devices of its claim.
 * - `budget`: an eviction left fewer healthy pods than a PodDisruptionBudget demands.
 * - `toleration`: a pod was evicted for a taint that it still tolerated.
 * - `jobCount`: a Job counted a pod or an index twice, or one that did not finish.
 * - `jobRun`: a Job, an index or a scheduled time ran once too often.
 * - `collected`: an object that has a living owner, or that was orphaned, was deleted.
 * - `quota`: a create took the usage of a namespace above its ResourceQuota.
 * - `bounds`: an autoscaler set replicas below its minimum or above its maximum.
 * - `affinity`: a pod was bound against its required pod affinity or anti-affinity.
 * - `spread`: a binding exceeded the `maxSkew` of a topology spread constraint.
 * - `preemption`: a pod was preempted without one of higher priority.
 * - `probe`: in the settled cluster, a pod runs or is ready against the results of its probes.
 * - `namespace`: an object outlived its namespace, or was created in a deleted one.
 * - `webhook`: an object was stored although a webhook with the policy `Fail` failed.
 * - `attachment`: a volume for one node was attached to two.
 * - `heartbeat`: a node became `Unknown` although it renewed its Lease.
 * - `fence`: a write of a controller or the scheduler was stored after its Lease was lost.
 * - `settled`: the cluster did not reach the declared state after the faults ended.
 * - `quiet`: the settled cluster wrote something other than a Lease or a failing probe's Event.
 */
export type KubeInvariantName =
  | 'surge'
  | 'unavailable'
  | 'ordinal'
  | 'order'
  | 'overcommit'
  | 'device'
  | 'budget'
  | 'toleration'
  | 'jobCount'
  | 'jobRun'
  | 'collected'
  | 'quota'
  | 'bounds'
  | 'affinity'
  | 'spread'
  | 'preemption'
  | 'probe'
  | 'namespace'
  | 'webhook'
  | 'attachment'
  | 'heartbeat'
  | 'fence'
  | 'settled'
  | 'quiet'

/** One application of a rule. Those that hold are counted, to show that a run judged enough. */
export interface KubeInvariantCheck {
  readonly rule: KubeInvariantName
  readonly holds: boolean
  /** What is wrong if it does not hold. */
  readonly text: string
  readonly objects: readonly KubeObject[]
}

/** Applies rules to one change. The history already includes the change. */
export type TransitionJudge<Type extends KubeObject = KubeObject> = (
  step: ObjectTransition<Type>,
  history: KubeObjectHistory,
) => Iterable<KubeInvariantCheck>

/** A judge of the changes of one resource. */
export function judgeOf<Type extends KubeObject>(
  { kind }: Resource<Type>,
  judge: TransitionJudge<Type>,
): TransitionJudge {
  return (step, history) =>
    step.lifetime.object.kind === kind ? judge(step as ObjectTransition<Type>, history) : []
}

/** Whether this change begins the object's deletion, or removes it without a grace period. */
export function beginsDeletion({ before, now }: ObjectTransition): boolean {
  return before !== undefined && !isDeleting(before) && (now === undefined || isDeleting(now))
}

/** Whether the object exists and is not being deleted. */
export function isLiving(lifetime: ObjectLifetime): boolean {
  return exists(lifetime) && !isDeleting(lifetime.object)
}

type ObjectWithObservedGeneration = KubeObject & {
  readonly status: { readonly observedGeneration?: number | undefined }
}

/**
 * The versions that the object's controller may be acting on. Its cache can lag, but never behind
 * the generation that it has reported as observed.
 */
export function versionsInUse<Type extends ObjectWithObservedGeneration>(
  lifetime: ObjectLifetime<Type>,
): readonly Type[] {
  const { observedGeneration = 0 } = lifetime.object.status
  return lifetime.versions
    .map(({ object }) => object)
    .filter(({ metadata }) => (metadata.generation ?? 0) >= observedGeneration)
}

/** Adds up a number of each item. */
export function sumOf<Item>(items: readonly Item[], numberOf: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + numberOf(item), 0)
}

/** What is found and what is wanted, by the name of the property. */
export type FoundAndWantedValues = Readonly<
  Record<string, readonly [found: ComparedScalar, wanted: ComparedScalar]>
>

type ComparedScalar = string | number | boolean | undefined

/** One check of the rule `settled` for each object of a resource. */
export function expectations<Type extends KubeObject>(
  history: KubeObjectHistory,
  resource: Resource<Type>,
  expectedOf: (object: Type, history: KubeObjectHistory) => FoundAndWantedValues,
): readonly KubeInvariantCheck[] {
  return history.list(resource).map((object) => {
    const wrong = Object.entries(expectedOf(object, history))
      .filter(([, [found, wanted]]) => found !== wanted)
      .map(([name, [found, wanted]]) => `${name}: ${found}, not ${wanted}`)
    const text = `${object.kind} ${object.metadata.name} has ${wrong.join('; ')}`
    return { rule: 'settled', holds: wrong.length === 0, text, objects: [object] }
  })
}
