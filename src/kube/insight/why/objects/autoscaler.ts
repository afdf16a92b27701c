import { Deployment, StatefulSet } from '../../../api/generated/apps.ts'
import { HorizontalPodAutoscaler } from '../../../api/generated/autoscaling.ts'
import type { KubeObject, Resource } from '../../../api/objects/resource.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, worstOf, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { addResources } from '../fixes/resources.ts'
import { originOf } from './origin.ts'

const SCALABLE: readonly Resource[] = [Deployment, StatefulSet]

/** An autoscaler whose target lacks the request of which its goal is a percentage. */
export function autoscalerFinding(
  object: KubeObject,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  if (object.kind !== HorizontalPodAutoscaler.kind || !object.apiVersion.startsWith('autoscaling/'))
    return undefined
  const {
    scaleTargetRef: { kind, name },
    metrics,
  } = (object as HorizontalPodAutoscaler).spec
  const resource = SCALABLE.find((one) => one.kind === kind)
  const target = resource && evidence.get(resource, { ...object.metadata, name })
  const origin = target && originOf(target, evidence)
  if (!origin?.spec || origin.spec.resources) return undefined
  const needed = metrics.flatMap((one) =>
    one.resource?.target.type === 'Utilization' ? one.resource.name : [],
  )
  return worstOf(origin.spec.containers, ({ name, resources }) => {
    const absent = needed.find((one) => !resources.requests?.[one] && !resources.limits?.[one])
    if (absent === undefined) return undefined
    return findingOf(
      'ConditionFalse',
      `The autoscaler ${object.metadata.name} cannot compute utilization, because of a missing request for ${absent} in the container ${name} of ${nameOf(origin)}.`,
      { fix: fixOf('addRequestsForAutoscaler', addResources(origin, needed)) },
    )
  })
}

/** The autoscalers whose target has a workload's name. */
export function autoscalersOf(
  { kind, metadata }: KubeObject,
  evidence: DiagnosisClusterView,
): readonly KubeObject[] {
  if (!SCALABLE.some((one) => one.kind === kind)) return []
  return evidence
    .list(HorizontalPodAutoscaler, metadata.namespace)
    .filter(({ spec }) => spec.scaleTargetRef.name === metadata.name)
}
