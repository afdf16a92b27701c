import { errorText } from '../../../base/index.ts'
import { metricAsV1, metricAsV2, type HpaMetricSide } from './metrics.ts'
import { MalformedObjectError } from '../malformed-object-error.ts'
import { parseJson } from '../nesting.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject, objectsOf, partOf, valueAt, withFields } from '../json.ts'
import { annotationsIn, withMetadata } from '../metadata.ts'

const PREFIX = 'autoscaling.alpha.kubernetes.io/'
const METRICS = `${PREFIX}metrics`
const BEHAVIOR = `${PREFIX}behavior`
const CURRENT_METRICS = `${PREFIX}current-metrics`
const CONDITIONS = `${PREFIX}conditions`

/** The annotations in which autoscaling/v1 carries the fields that only v2 has. */
export const CARRIED = { spec: [METRICS, BEHAVIOR], status: [CURRENT_METRICS, CONDITIONS] } as const

const RULE_FIELDS = ['stabilizationWindowSeconds', 'selectPolicy', 'policies', 'tolerance']

/** Converts an autoscaler to v1, so that a round trip loses nothing. */
export function autoscalerAsV1(scaler: JsonObject): JsonObject {
  const { metrics, behavior, ...spec } = partOf(scaler, 'spec')
  const { currentMetrics, conditions, ...status } = partOf(scaler, 'status')
  const targets = objectsOf(metrics)
  const currents = objectsOf(currentMetrics)
  const cpu = targets.find((metric) => cpuPercent(metric, 'target') !== undefined)
  const others = targets.filter((metric) => metric !== cpu)
  const annotations = withFields(annotationsIn(scaler), {
    [METRICS]: listText(others.map((metric) => metricAsV1(metric, 'target'))),
    [BEHAVIOR]: isObject(behavior) ? behaviorText(behavior) : undefined,
    [CURRENT_METRICS]: listText(currents.map((metric) => metricAsV1(metric, 'current'))),
    [CONDITIONS]: listText(objectsOf(conditions)),
  })
  const used = currents
    .map((metric) => cpuPercent(metric, 'current'))
    .find((one) => one !== undefined)
  return withFields(withMetadata(scaler, { annotations }), {
    spec: withFields(spec, { targetCPUUtilizationPercentage: cpu && cpuPercent(cpu, 'target') }),
    status: withFields(status, { currentCPUUtilizationPercentage: used }),
  })
}

/** Converts an autoscaler of either version to v2. Throws `MalformedObjectError`. */
export function autoscalerAsV2(scaler: JsonObject): JsonObject {
  if (scaler['apiVersion'] !== 'autoscaling/v1') return scaler
  const { targetCPUUtilizationPercentage: wanted, ...spec } = partOf(scaler, 'spec')
  const { currentCPUUtilizationPercentage: used, ...status } = partOf(scaler, 'status')
  const target = { type: 'Utilization', averageUtilization: wanted ?? null }
  const metrics = [
    ...carriedList(scaler, METRICS).map((metric) => metricAsV2(metric, 'target')),
    ...(wanted === undefined ? [] : [cpuMetric({ target })]),
  ]
  const currents = carriedList(scaler, CURRENT_METRICS).map((one) => metricAsV2(one, 'current'))
  if (currents.length === 0 && used !== undefined) {
    currents.push(cpuMetric({ current: { averageUtilization: used } }))
  }
  const behavior = carried(scaler, BEHAVIOR)
  const removed = [...CARRIED.spec, ...CARRIED.status].map((key) => [key, undefined] as const)
  const annotations = withFields(annotationsIn(scaler), Object.fromEntries(removed))
  return withFields(withMetadata(scaler, { annotations }), {
    spec: withFields(spec, { metrics, behavior: behavior && withKeys(behavior, uncapitalized) }),
    status: withFields(status, {
      currentMetrics: currents.length === 0 ? undefined : currents,
      conditions: carriedList(scaler, CONDITIONS),
    }),
  })
}

/** An autoscaler of v1 without any metric aims at 80% of CPU. */
export function autoscalerV1Defaults(scaler: JsonObject): JsonObject {
  if (METRICS in annotationsIn(scaler)) return {}
  return { spec: { targetCPUUtilizationPercentage: 80, ...partOf(scaler, 'spec') } }
}

function cpuMetric(amount: JsonObject): JsonObject {
  return { type: 'Resource', resource: { name: 'cpu', ...amount } }
}

function cpuPercent(metric: JsonObject, side: HpaMetricSide): JsonValue | undefined {
  const isCpu = valueAt(metric, 'resource.name') === 'cpu'
  return isCpu ? valueAt(metric, `resource.${side}.averageUtilization`) : undefined
}

function listText(items: readonly JsonObject[]): string | undefined {
  return items.length === 0 ? undefined : JSON.stringify(items)
}

/** Kubernetes writes this annotation with the field names of Go, and null for what is unset. */
function behaviorText(behavior: JsonObject): string {
  const whole = (direction: string): JsonObject => {
    const rules = partOf(behavior, direction)
    return Object.fromEntries(RULE_FIELDS.map((field) => [field, rules[field] ?? null]))
  }
  const both = { scaleUp: whole('scaleUp'), scaleDown: whole('scaleDown') }
  return JSON.stringify(withKeys(both, (key) => key.charAt(0).toUpperCase() + key.slice(1)))
}

function uncapitalized(key: string): string {
  return key.charAt(0).toLowerCase() + key.slice(1)
}

function withKeys(value: JsonValue, rename: (key: string) => string): JsonValue {
  if (Array.isArray(value)) return value.map((item: JsonValue) => withKeys(item, rename))
  if (!isObject(value)) return value
  const entries = Object.entries(value).map(([key, part]) => [rename(key), withKeys(part, rename)])
  return Object.fromEntries(entries) as JsonObject
}

/** Parses an annotation, which clients can write. */
function carried(scaler: JsonObject, key: string): JsonValue | undefined {
  const text = annotationsIn(scaler)[key]
  try {
    return typeof text === 'string' ? parseJson(text) : undefined
  } catch (error) {
    throw new MalformedObjectError(`the annotation ${key}: ${errorText(error)}`)
  }
}

function carriedList(scaler: JsonObject, key: string): readonly JsonObject[] {
  const items = carried(scaler, key)
  if (items === undefined || Array.isArray(items)) return objectsOf(items)
  throw new MalformedObjectError(`the annotation ${key} is not a JSON array`)
}
