// What the server sets and removes in the objects of `resource.k8s.io`.
import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { isObject, objectsOf, partOf, textIn, valueAt, withFields } from '../../api/json.ts'
import type { Kind } from '../../api/kinds.ts'

/** What identifies a device, or one share of it, in an allocation and in a driver's report. */
export function allocatedKey(device: JsonObject): string {
  return ['driver', 'pool', 'device', 'shareID'].map((name) => textIn(device, name)).join(' ')
}

/** The devices that are allocated to a claim. */
export function resultsOf(claim: JsonObject): readonly JsonObject[] {
  return objectsOf(valueAt(claim, 'status.allocation.devices.results'))
}

/** A deallocation takes the drivers' reports with it, so that its writer need not know of them. */
export function withoutStaleReports(next: JsonObject, live: JsonObject): JsonObject {
  const released = new Set(resultsOf(live).map(allocatedKey))
  for (const result of resultsOf(next)) released.delete(allocatedKey(result))
  if (released.size === 0) return next
  const status = partOf(next, 'status')
  const devices = objectsOf(status['devices']).filter((one) => !released.has(allocatedKey(one)))
  return { ...next, status: withFields(status, { devices }) }
}

/** Gives each device taint its `timeAdded`, from which `tolerationSeconds` count. */
export function withTaintTimes(
  kind: Kind,
  object: JsonObject,
  live: JsonObject | undefined,
  time: string,
): JsonObject {
  if (kind.group !== 'resource.k8s.io' || object['spec'] === live?.['spec']) return object
  const spec = partOf(object, 'spec')
  const withSpec = (changes: JsonObject): JsonObject =>
    canonicalObject(kind.schema(), { ...object, spec: { ...spec, ...changes } })
  if (kind.kind === 'ResourceSlice') {
    const devices = objectsOf(spec['devices'])
    return withSpec({ devices: devices.map((device) => timedDevice(device, time)) })
  }
  if (kind.kind !== 'DeviceTaintRule') return object
  const taint = partOf(spec, 'taint')
  const before = partOf(partOf(live ?? object, 'spec'), 'taint')
  // A new effect starts now, unless the client gives another time.
  const isRenewed =
    taint['effect'] !== before['effect'] && taint['timeAdded'] === before['timeAdded']
  return withSpec({ taint: isRenewed ? { ...taint, timeAdded: time } : timed(taint, time) })
}

function timedDevice(device: JsonObject, time: string): JsonObject {
  const { basic, taints } = device
  // Version v1beta1 has the taints one level down.
  if (isObject(basic)) return { ...device, basic: timedDevice(basic, time) }
  return { ...device, taints: objectsOf(taints).map((taint) => timed(taint, time)) }
}

function timed(taint: JsonObject, time: string): JsonObject {
  return { ...taint, timeAdded: taint['timeAdded'] ?? time }
}
