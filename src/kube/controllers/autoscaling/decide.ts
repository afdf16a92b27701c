import type {
  HorizontalPodAutoscaler as Autoscaler,
  HPAScalingRules,
  MetricStatus,
} from '../../api/generated/autoscaling.ts'
import type { Pod } from '../../api/generated/core.ts'
import { withCondition } from '../../api/objects/conditions.ts'
import { nanoOf, NANO } from '../../api/quantity.ts'
import { timeText } from '../../api/times.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { limit, remember, stabilize, type HpaHistory } from './behavior.ts'
import {
  finding,
  type HpaConditionDraft,
  type HpaMetricReading,
  type HpaScaleValues,
} from './model.ts'
import { recommend } from './recommend.ts'

const TOLERANCE = 0.1

/** What a decision is made from. */
export interface HpaDecisionInputs {
  readonly scale: HpaScaleValues
  /** One for each metric of the spec. */
  readonly readings: readonly HpaMetricReading[]
  /** The target's pods, or why they are not known. */
  readonly pods: readonly Pod[] | KubeEventDraft
}

/** What an autoscaler has found in one round, and what it will do. */
export interface HpaDecision {
  /** Undefined if the target could not be read. */
  readonly current?: number | undefined
  /** Undefined if the metrics gave no answer. */
  readonly desired?: number | undefined
  /** Why the target must be set to `desired`, if it must. */
  readonly reason?: string | undefined
  readonly metrics?: readonly MetricStatus[] | undefined
  /** Of two conditions of one type, the later counts. */
  readonly conditions: readonly HpaConditionDraft[]
  readonly events: readonly KubeEventDraft[]
  readonly history: HpaHistory | undefined
}

const GOT_SCALE = finding(
  'AbleToScale',
  true,
  'SucceededGetScale',
  "the HPA controller was able to get the target's current scale",
)
const DISABLED = finding(
  'ScalingActive',
  false,
  'ScalingDisabled',
  'scaling is disabled since the replica count of the target is zero',
)

/** Decides how many replicas the target shall have. */
export function decide(
  autoscaler: Autoscaler,
  observation: HpaDecisionInputs,
  known: HpaHistory | undefined,
  now: number,
): HpaDecision {
  const { minReplicas, maxReplicas } = autoscaler.spec
  const { replicas: current } = observation.scale
  // A new leader has no history. It must not remove what a recent peak may have added.
  const history = known ?? { recommendations: [{ at: now, replicas: current }], changes: [] }
  const plain = { current, metrics: [], conditions: [GOT_SCALE], events: [], history }
  if (current === 0 && minReplicas > 0)
    return { ...plain, desired: 0, conditions: [GOT_SCALE, DISABLED] }
  if (current > maxReplicas) {
    return {
      ...plain,
      desired: maxReplicas,
      reason: 'Current number of replicas above Spec.MaxReplicas',
    }
  }
  if (current < minReplicas) {
    return {
      ...plain,
      desired: minReplicas,
      reason: 'Current number of replicas below Spec.MinReplicas',
    }
  }
  return { ...plain, ...followMetrics(autoscaler, observation, history, now) }
}

/** The decision for a target that cannot be read. */
export function withoutScale(problem: string, history: HpaHistory | undefined): HpaDecision {
  const message = `the HPA controller was unable to get the target's current scale: ${problem}`
  const conditions = [finding('AbleToScale', false, 'FailedGetScale', message)]
  return { conditions, events: [warning('FailedGetScale', problem)], history }
}

/** A decision after the attempt to carry it out. `problem` says why that failed. */
export function afterScaling(
  decision: HpaDecision,
  problem: string | undefined,
  now: number,
): HpaDecision {
  const { current = 0, desired = 0, reason, conditions, events, history } = decision
  const text = `New size: ${desired}; reason: ${reason}`
  if (problem !== undefined) {
    const message = `the HPA controller was unable to update the target scale: ${problem}`
    return {
      ...decision,
      desired: undefined,
      reason: undefined,
      conditions: [...conditions, finding('AbleToScale', false, 'FailedUpdateScale', message)],
      events: [...events, warning('FailedRescale', `${text}; error: ${problem}`)],
    }
  }
  const message = `the HPA controller was able to update the target scale to ${desired}`
  return {
    ...decision,
    conditions: [...conditions, finding('AbleToScale', true, 'SucceededRescale', message)],
    events: [...events, normal('SuccessfulRescale', text)],
    history: history && remember(history, 'changes', { at: now, replicas: desired - current }),
  }
}

/** The status that reports a decision which has been carried out. */
export function statusOf(
  { metadata, status }: Autoscaler,
  decision: HpaDecision,
  now: number,
): Autoscaler['status'] {
  const latest = new Map(decision.conditions.map((condition) => [condition.type, condition]))
  const metrics = decision.metrics ?? status.currentMetrics
  return {
    observedGeneration: metadata.generation,
    lastScaleTime: decision.reason === undefined ? status.lastScaleTime : timeText(now),
    currentReplicas: decision.current ?? status.currentReplicas,
    desiredReplicas: decision.desired ?? status.desiredReplicas,
    currentMetrics: metrics?.length ? metrics : undefined,
    conditions: [...latest.values()].reduce(
      (all, next) => withCondition(all, next, now),
      status.conditions ?? [],
    ),
  }
}

function followMetrics(
  { spec }: Autoscaler,
  { scale, readings, pods }: HpaDecisionInputs,
  history: HpaHistory,
  now: number,
): Partial<HpaDecision> {
  if ('reason' in pods) {
    const condition = finding('ScalingActive', false, pods.reason, pods.message)
    return { conditions: [GOT_SCALE, condition], events: [pods] }
  }
  const { scaleDown, scaleUp } = spec.behavior ?? {}
  const tolerance = { down: toleranceOf(scaleDown), up: toleranceOf(scaleUp) }
  const found = recommend(spec.metrics ?? [], readings, { scale, pods, tolerance, now })
  const reported = { metrics: found.statuses, events: found.events }
  if (found.replicas === undefined) return { ...reported, conditions: [GOT_SCALE, found.condition] }
  const wanted = { at: now, replicas: found.replicas }
  const stable = stabilize(spec, scale.replicas, wanted, history)
  const allowed = limit(spec, scale.replicas, { at: now, replicas: stable.replicas }, history)
  const why =
    allowed.replicas > scale.replicas ? `${found.metric} above target` : 'All metrics below target'
  return {
    ...reported,
    desired: allowed.replicas,
    reason: allowed.replicas === scale.replicas ? undefined : why,
    conditions: [stable.condition, found.condition, allowed.condition],
    history: remember(history, 'recommendations', wanted),
  }
}

function toleranceOf(rules: HPAScalingRules | undefined): number {
  return rules?.tolerance === undefined ? TOLERANCE : Number(nanoOf(rules.tolerance)) / Number(NANO)
}
