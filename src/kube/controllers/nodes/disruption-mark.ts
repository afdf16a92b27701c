import type { Pod } from '../../api/generated/core.ts'
import { withCondition } from '../../api/objects/conditions.ts'

/** The pod with a true `DisruptionTarget` condition, by which Jobs tell disruption from failure. */
export function withDisruptionTarget(pod: Pod, reason: string, message: string, now: number): Pod {
  const observedGeneration = pod.metadata.generation
  const mark = { type: 'DisruptionTarget', status: 'True', reason, message, observedGeneration }
  const conditions = withCondition(pod.status.conditions, mark, now)
  return { ...pod, status: { ...pod.status, conditions } }
}
