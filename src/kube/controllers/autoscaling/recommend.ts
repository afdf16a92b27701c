import { errorText } from '../../../base/index.ts'
import type { MetricSpec, MetricStatus } from '../../api/generated/autoscaling.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { finding, sourceOf, type HpaConditionDraft, type HpaMetricReading } from './model.ts'
import { propose, type HpaReplicaProposal, type HpaProposalInputs } from './proposal.ts'

/** What all metrics of an autoscaler ask for together. */
export interface HpaRecommendation {
  /** Undefined if the metrics that could be read do not justify a decision. */
  readonly replicas: number | undefined
  /** The metric that asks for the most. */
  readonly metric: string
  readonly statuses: readonly MetricStatus[]
  readonly condition: HpaConditionDraft
  readonly events: readonly KubeEventDraft[]
}

/** Stands for a metric that failed, because clients match statuses to metrics by position. */
const UNKNOWN = { type: '' } as unknown as MetricStatus

/** Takes the highest proposal. While a metric fails, the others can only add replicas. */
export function recommend(
  metrics: readonly MetricSpec[],
  readings: readonly HpaMetricReading[],
  situation: HpaProposalInputs,
): HpaRecommendation {
  const statuses: MetricStatus[] = []
  const events: KubeEventDraft[] = []
  let best: { readonly replicas: number; readonly metric: string } | undefined
  for (const [at, metric] of metrics.entries()) {
    const result = attempt(metric, readings[at] ?? [], situation)
    statuses.push('status' in result ? result.status : UNKNOWN)
    if (!('status' in result)) events.push(result)
    else if (result.replicas > (best?.replicas ?? -1)) {
      best = { replicas: result.replicas, metric: nameOf(metric) }
    }
  }
  const [first] = events
  if (best !== undefined && (first === undefined || best.replicas >= situation.scale.replicas)) {
    const message = `the HPA was able to successfully calculate a replica count from ${best.metric}`
    const condition = finding('ScalingActive', true, 'ValidMetricFound', message)
    return { ...best, statuses, condition, events }
  }
  const { reason = 'InvalidMetricSourceType', message = 'it has no metrics' } = first ?? {}
  const summary = `invalid metrics (${events.length} invalid out of ${metrics.length}), first error is: ${message}`
  return {
    replicas: undefined,
    metric: '',
    statuses,
    condition: finding(
      'ScalingActive',
      false,
      reason,
      `the HPA was unable to compute the replica count: ${message}`,
    ),
    events: [...events, warning('FailedComputeMetricsReplicas', summary)],
  }
}

function attempt(
  metric: MetricSpec,
  reading: HpaMetricReading,
  situation: HpaProposalInputs,
): HpaReplicaProposal | KubeEventDraft {
  try {
    if (typeof reading === 'string') throw new Error(reading)
    return propose(metric, reading, situation)
  } catch (error) {
    return warning(`FailedGet${metric.type}Metric`, `${failureOf(metric)}: ${errorText(error)}`)
  }
}

function failureOf(metric: MetricSpec): string {
  const resource = metric.resource ?? metric.containerResource
  if (resource === undefined) return `unable to get ${nameOf(metric)}`
  const what = resource.target.averageValue === undefined ? 'utilization' : 'usage'
  return `failed to get ${resource.name} ${what}`
}

function nameOf(metric: MetricSpec): string {
  const { resource, containerResource, pods, object, external } = metric
  if (pods !== undefined) return `pods metric ${pods.metric.name}`
  if (object !== undefined) return `${object.describedObject.kind} metric ${object.metric.name}`
  if (external !== undefined) return `external metric ${external.metric.name}`
  const name = resource
    ? `${resource.name} resource`
    : `${containerResource?.name} container resource`
  const isShare = sourceOf(metric).target.averageValue === undefined
  return isShare ? `${name} utilization (percentage of request)` : name
}
