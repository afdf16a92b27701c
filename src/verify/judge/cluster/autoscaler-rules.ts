import { Deployment } from '../../../kube/api/generated/apps.ts'
import { HorizontalPodAutoscaler } from '../../../kube/api/generated/autoscaling.ts'
import { amountsOf } from '../../../kube/api/objects/requests.ts'
import type { KubeInvariantCheck, FoundAndWantedValues } from './check.ts'
import type { KubeObjectHistory, ObjectTransition } from './kube-object-history.ts'

/** No change of replicas leaves the bounds of the Deployment's autoscaler, which never change. */
export function* judgeAutoscaling(
  { before, now }: ObjectTransition<Deployment>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  if (before === undefined || now === undefined || before.spec.replicas === now.spec.replicas)
    return
  for (const autoscaler of history.list(HorizontalPodAutoscaler)) {
    const { scaleTargetRef, minReplicas, maxReplicas } = autoscaler.spec
    if (scaleTargetRef.name !== now.metadata.name) continue
    const { replicas } = now.spec
    const holds = minReplicas <= replicas && replicas <= maxReplicas
    const text = `${replicas} replicas are not between ${minReplicas} and ${maxReplicas}`
    yield { rule: 'bounds', holds, text, objects: [now, autoscaler] }
  }
}

/** A settled autoscaler has just enough replicas for the simulated load, and says so. */
export function settledAutoscaler(
  { spec, status }: HorizontalPodAutoscaler,
  history: KubeObjectHistory,
): FoundAndWantedValues {
  const target = history
    .list(Deployment)
    .find(({ metadata }) => metadata.name === spec.scaleTargetRef.name)
  const load = milliOf(target?.metadata.annotations?.['simulated.keelson.io/total-cpu'])
  const needed = Math.ceil(load / milliOf(spec.metrics[0]?.resource?.target.averageValue))
  const reasons = status.conditions?.map(({ reason }) => reason).join()
  return {
    "the target's replicas": [target?.spec.replicas, needed],
    'status.currentReplicas': [status.currentReplicas, needed],
    'status.desiredReplicas': [status.desiredReplicas, needed],
    'the load of a pod': [
      milliOf(status.currentMetrics?.[0]?.resource?.current.averageValue),
      load / needed,
    ],
    conditions: [reasons, 'ReadyForNewScale,ValidMetricFound,DesiredWithinRange'],
  }
}

function milliOf(cpu = '0'): number {
  return amountsOf({ cpu }).get('cpu') ?? 0
}
