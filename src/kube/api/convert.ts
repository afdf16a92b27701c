import { errorText } from '../../base/index.ts'
import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { canonicalObject } from './canonical.ts'
import { MalformedObjectError } from './errors.ts'
import type { Kind } from './kinds.ts'
import { parseJson } from './nesting.ts'
import { isObject, partOf, textOf } from './json.ts'

/** Converts an object between two versions whose fields differ. */
type Convert = (object: JsonObject) => JsonObject

/** The Event fields that have different names in the core group and in `events.k8s.io`. */
const EVENT_FIELDS = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['reportingComponent', 'reportingController'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
] as const

const METRICS = 'autoscaling.alpha.kubernetes.io/metrics'

/** By source and target `apiVersion/Kind`, separated by a space. */
const CONVERSIONS: Readonly<Record<string, Convert>> = {
  'v1/Event events.k8s.io/v1/Event': (event) => renamed(event, EVENT_FIELDS),
  'events.k8s.io/v1/Event v1/Event': (event) =>
    renamed(
      event,
      EVENT_FIELDS.map(([core, other]) => [other, core]),
    ),
  'autoscaling/v1/HorizontalPodAutoscaler autoscaling/v2/HorizontalPodAutoscaler': (scaler) => {
    const { targetCPUUtilizationPercentage: percent, ...spec } = partOf(scaler, 'spec')
    const { annotations, ...metadata } = partOf(scaler, 'metadata')
    const { [METRICS]: more, ...kept } = isObject(annotations) ? annotations : {}
    const others = typeof more === 'string' ? readMetrics(more) : []
    const metrics = [...(percent === undefined ? [] : [cpu(percent)]), ...others]
    const own = Object.keys(kept).length === 0 ? {} : { annotations: kept }
    return { ...scaler, metadata: { ...metadata, ...own }, spec: { ...spec, metrics } }
  },
  'autoscaling/v2/HorizontalPodAutoscaler autoscaling/v1/HorizontalPodAutoscaler': (scaler) => {
    const { metrics, ...spec } = partOf(scaler, 'spec')
    const all = Array.isArray(metrics) ? (metrics as readonly JsonObject[]) : []
    const first = all.find((metric) => cpuPercent(metric) !== undefined)
    const others = all.filter((metric) => metric !== first)
    const percent =
      first === undefined ? {} : { targetCPUUtilizationPercentage: cpuPercent(first) ?? 0 }
    const metadata = partOf(scaler, 'metadata')
    // Metrics that v1 cannot express go into an annotation, so that a round trip loses nothing.
    const kept = others.length === 0 ? {} : { [METRICS]: JSON.stringify(others) }
    const annotations = { ...partOf(metadata, 'annotations'), ...kept }
    return { ...scaler, metadata: { ...metadata, annotations }, spec: { ...spec, ...percent } }
  },
}

/** Converts an object to the version of `kind`, after applying a CRD's current defaults. */
export function convertObject(given: JsonObject, kind: Kind): JsonObject {
  const object = kind.filled?.(given) ?? given
  const { apiVersion } = object
  if (apiVersion === kind.apiVersion) return object
  const name = `${textOf(apiVersion)}/${kind.kind} ${kind.apiVersion}/${kind.kind}`
  const converted = CONVERSIONS[name]?.(object) ?? object
  return canonicalObject(kind.schema(), { ...converted, apiVersion: kind.apiVersion })
}

/** Parses the metrics annotation, which clients can write. Throws `MalformedObjectError`. */
function readMetrics(text: string): readonly JsonValue[] {
  try {
    const metrics = parseJson(text)
    if (Array.isArray(metrics)) return metrics
  } catch (error) {
    throw new MalformedObjectError(`the annotation ${METRICS}: ${errorText(error)}`)
  }
  throw new MalformedObjectError(`the annotation ${METRICS} is not a JSON array`)
}

function renamed(
  object: JsonObject,
  names: readonly (readonly [from: string, to: string])[],
): JsonObject {
  const next: { [name: string]: JsonValue } = { ...object }
  for (const [from, to] of names) {
    const value = next[from]
    delete next[from]
    if (value !== undefined) next[to] = value
  }
  return next
}

function cpu(percent: JsonValue): JsonObject {
  const target = { type: 'Utilization', averageUtilization: percent }
  return { type: 'Resource', resource: { name: 'cpu', target } }
}

function cpuPercent(metric: JsonObject): JsonValue | undefined {
  const { name, target } = partOf(metric, 'resource')
  return name === 'cpu' && isObject(target) ? target['averageUtilization'] : undefined
}
