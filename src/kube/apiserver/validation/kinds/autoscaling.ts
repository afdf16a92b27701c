import type { JsonObject } from '../../../../proto/index.ts'
import { isObject, partOf, textIn } from '../../../api/json.ts'
import { invalidValue, required, type Problem, type TypeRule } from '../problem.ts'

/** A metric needs the source that its type names, and a resource metric needs a target. */
function metricProblems(metric: JsonObject, at: string): readonly Problem[] {
  const type = textIn(metric, 'type')
  const name = type.charAt(0).toLowerCase() + type.slice(1)
  const source = metric[name]
  if (!isObject(source)) {
    const why = 'must populate information for the given metric source'
    return type === '' ? [] : [required(`${at}.${name}`, why)]
  }
  const { averageUtilization, averageValue } = partOf(source, 'target')
  const isAmount = type === 'Resource' || type === 'ContainerResource'
  if (!isAmount || averageUtilization !== undefined || averageValue !== undefined) return []
  const why = 'must set either a target raw value or a target utilization'
  return [required(`${at}.${name}.target.averageUtilization`, why)]
}

function scalerProblems({ minReplicas, maxReplicas }: JsonObject, at: string): readonly Problem[] {
  if (Number(maxReplicas) === 0 || Number(minReplicas ?? 0) <= Number(maxReplicas)) return []
  const why = 'must be greater than or equal to `minReplicas`'
  return [invalidValue(`${at}.maxReplicas`, maxReplicas, why)]
}

/** Omitted policies have been defaulted by now, so an empty list was explicit. */
function scalingPolicyProblems({ policies }: JsonObject, at: string): readonly Problem[] {
  const isSome = Array.isArray(policies) && policies.length > 0
  return isSome ? [] : [required(`${at}.policies`, 'must specify at least one Policy')]
}

export const autoscalingRules: Readonly<Record<string, TypeRule>> = {
  'autoscaling.HPAScalingRules': scalingPolicyProblems,
  'autoscaling.HorizontalPodAutoscalerSpec': scalerProblems,
  'autoscaling.MetricSpec': metricProblems,
}
