import { Pod } from '../../../kube/api/generated/core.ts'
import { PodDisruptionBudget } from '../../../kube/api/generated/policy.ts'
import { isReady } from '../../../kube/api/objects/pods.ts'
import { selectorMatches } from '../../../kube/api/objects/selectors.ts'
import { beginsDeletion, type KubeInvariantCheck } from './check.ts'
import {
  exists,
  stateAt,
  type KubeObjectHistory,
  type ObjectLifetime,
  type ObjectTransition,
} from './kube-object-history.ts'
import { atDeletion, disruptionOf, isHealthy } from './pod-facts.ts'

/** No cache of a run lags by more than this. */
const STALE_MS = 45_000

/**
 * The eviction of a ready pod leaves as many healthy pods as its budget demands. Pods that were
 * lost in another way still count if the budget's last status may have been computed before that.
 */
export function* judgeEviction(
  step: ObjectTransition<Pod>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  if (!beginsDeletion(step) || !isEvictedWhileReady(step.lifetime)) return
  const pod = step.lifetime.object
  for (const lifetime of history.ever(PodDisruptionBudget).filter(exists)) {
    const budget = lifetime.object
    const covers = ({ metadata }: Pod): boolean =>
      metadata.namespace === budget.metadata.namespace &&
      selectorMatches(budget.spec.selector, metadata.labels)
    // A budget that is not processed yet may be younger than the eviction's check.
    if (!covers(pod) || budget.status.observedGeneration === undefined) continue
    const { computedAt, desired } = basisOf(lifetime, pod)
    const spared = history
      .ever(Pod)
      .filter((one) => covers(one.object) && !isEvictedWhileReady(one))
    const left = mostHealthy(spared, computedAt - STALE_MS)
    const text = `an eviction left ${left.length} healthy pods, and the budget demands ${desired}`
    yield { rule: 'budget', holds: left.length >= desired, text, objects: [budget, pod, ...left] }
  }
}

/** The controller's last status before the eviction was charged, or before now if it was not. */
function basisOf(
  { versions, object: budget }: ObjectLifetime<PodDisruptionBudget>,
  { metadata: { name } }: Pod,
): { readonly computedAt: number; readonly desired: number } {
  const charged = versions.map(({ object }, at) => {
    const earlier = versions[at - 1]?.object.status.disruptedPods ?? {}
    const entries = Object.entries(object.status.disruptedPods ?? {})
    return entries.find(([pod, time]) => earlier[pod] !== time)?.[0]
  })
  const end = charged.includes(name) ? charged.lastIndexOf(name) : versions.length
  const basis = versions.findLast((_, at) => at < end && charged[at] === undefined)
  const { minAvailable } = budget.spec
  return {
    computedAt: basis?.at ?? 0,
    desired:
      typeof minAvailable === 'number' ? minAvailable : (basis?.object.status.desiredHealthy ?? 0),
  }
}

function isEvictedWhileReady(lifetime: ObjectLifetime<Pod>): boolean {
  const pod = atDeletion(lifetime)
  return isReady(pod) && disruptionOf(pod) === 'EvictionByEvictionAPI'
}

/** The healthy ones among these pods, at the moment since `from` at which they were most. */
function mostHealthy(pods: readonly ObjectLifetime<Pod>[], from: number): readonly Pod[] {
  const changes = pods.flatMap(({ versions }) => versions).filter(({ at }) => at >= from)
  const moments = [...changes.map(({ revision }) => revision - 1), Infinity]
  return moments
    .map((revision) => pods.flatMap((pod) => stateAt(pod, revision) ?? []).filter(isHealthy))
    .reduce((most, healthy) => (healthy.length > most.length ? healthy : most))
}
