import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn, textOf, withFields } from '../../api/json.ts'

const NODE_PORT_TYPES = new Set(['NodePort', 'LoadBalancer'])

/**
 * Completes a Service from its stored version, if it has one. This follows admission and the
 * tracking of fields, so that both see what the client sent.
 */
export function continuedService(given: JsonObject, live: JsonObject | undefined): JsonObject {
  if (given['spec'] === live?.['spec']) return given
  const service = live === undefined ? given : withAllocatedValues(given, live)
  const spec = withAddressList(partOf(service, 'spec'))
  const unused = hasAddress(spec) ? {} : { internalTrafficPolicy: undefined }
  return { ...service, spec: withFields(spec, unused) }
}

/** Fills `clusterIPs` from `clusterIP`, the only field that old clients know. */
function withAddressList(spec: JsonObject): JsonObject {
  const { clusterIP, clusterIPs = clusterIP } = spec
  return clusterIPs === undefined || clusterIPs !== clusterIP
    ? spec
    : { ...spec, clusterIPs: [clusterIP] }
}

/**
 * Prepares a Service update: keeps allocated values that the client omitted, and drops unchanged
 * values that the new type does not use.
 */
function withAllocatedValues(service: JsonObject, live: JsonObject): JsonObject {
  const spec = partOf(service, 'spec')
  const before = partOf(live, 'spec')
  const kept = withoutUseless(withAddresses(withPorts(spec, before), before), before)
  if (kept['type'] === 'LoadBalancer') return { ...service, spec: kept }
  return { ...service, spec: kept, status: { ...partOf(service, 'status'), loadBalancer: {} } }
}

function withAddresses(spec: JsonObject, before: JsonObject): JsonObject {
  const had = before['clusterIP']
  const isKept = hasAddress(spec) && hasAddress(before)
  const address = spec['clusterIP'] ?? (isKept ? had : undefined)
  const all = spec['clusterIPs'] ?? (isKept || address === had ? before['clusterIPs'] : undefined)
  // A client that changes only `clusterIP` means to change `clusterIPs` too.
  const isOld = address !== had && isDeepStrictEqual(all, before['clusterIPs'])
  const clusterIPs = isOld ? undefined : all
  const families = ['ipFamilies', 'ipFamilyPolicy'].map((name) => {
    return [name, spec[name] ?? (isKept ? before[name] : undefined)] as const
  })
  const kept = withFields(spec, { clusterIP: address, clusterIPs, ...Object.fromEntries(families) })
  return withAddressList(kept)
}

/** Carries node ports over, matching Service ports by name. */
function withPorts(spec: JsonObject, before: JsonObject): JsonObject {
  if (!NODE_PORT_TYPES.has(textIn(spec, 'type')) || !NODE_PORT_TYPES.has(textIn(before, 'type')))
    return spec
  const ports = objectsOf(spec['ports'])
  const used = new Set(ports.map(({ nodePort }) => nodePort))
  const known = new Map(objectsOf(before['ports']).map((port) => [port['name'], port['nodePort']]))
  const filled = ports.map((port) => {
    const had = known.get(port['name'])
    const isFree = port['nodePort'] === undefined && had !== undefined && !used.has(had)
    return isFree ? { ...port, nodePort: had } : port
  })
  const isChecked = isHealthChecked(spec) && isHealthChecked(before)
  const healthCheckNodePort =
    spec['healthCheckNodePort'] ?? (isChecked ? before['healthCheckNodePort'] : undefined)
  return withFields(spec, { ports: filled, healthCheckNodePort })
}

/** The fields that only some Service types use, each with the test for that. */
const USES: Readonly<Record<string, (spec: JsonObject) => boolean>> = {
  clusterIP: hasAddress,
  clusterIPs: hasAddress,
  ipFamilies: hasAddress,
  ipFamilyPolicy: hasAddress,
  healthCheckNodePort: isHealthChecked,
  allocateLoadBalancerNodePorts: ({ type }) => type === 'LoadBalancer',
  loadBalancerClass: ({ type }) => type === 'LoadBalancer',
  externalTrafficPolicy: isExternallyAccessible,
}

function withoutUseless(spec: JsonObject, before: JsonObject): JsonObject {
  const useless = Object.entries(USES)
    .filter(([name, isOfUse]) => {
      const isRepeated = isDeepStrictEqual(spec[name], before[name])
      return isRepeated && isOfUse(before) && !isOfUse(spec)
    })
    .map(([name]) => [name, undefined] as const)
  const left = withFields(spec, Object.fromEntries(useless))
  const had = new Set(objectsOf(before['ports']).map(({ nodePort }) => nodePort))
  const ports = objectsOf(spec['ports'])
  const isRepeated = ports.every(({ nodePort }) => nodePort === undefined || had.has(nodePort))
  const isInside =
    !NODE_PORT_TYPES.has(textIn(spec, 'type')) && NODE_PORT_TYPES.has(textIn(before, 'type'))
  if (!isInside || !isRepeated) return left
  return withFields(left, { ports: ports.map((port) => withFields(port, { nodePort: undefined })) })
}

function hasAddress({ type }: JsonObject): boolean {
  return type !== 'ExternalName'
}

/** Whether the Service needs a `healthCheckNodePort`. */
export function isHealthChecked({ type, externalTrafficPolicy }: JsonObject): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
}

/** Whether the Service is reachable from outside the cluster. */
export function isExternallyAccessible({ type, externalIPs }: JsonObject): boolean {
  const isNamed = type === 'ClusterIP' && Array.isArray(externalIPs) && externalIPs.length > 0
  return isNamed || NODE_PORT_TYPES.has(textOf(type))
}

/** Whether node ports are allocated for the Service automatically. */
export function takesNodePorts({
  type,
  allocateLoadBalancerNodePorts: asked,
}: JsonObject): boolean {
  return type === 'NodePort' || (type === 'LoadBalancer' && (asked as JsonValue) !== false)
}
