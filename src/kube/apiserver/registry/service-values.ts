import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn, textOf, withFields } from '../../api/json.ts'

const OUTSIDE = new Set(['NodePort', 'LoadBalancer'])

/** Old clients know of one address alone. */
export function withAddressList(spec: JsonObject): JsonObject {
  const { clusterIP, clusterIPs = clusterIP } = spec
  return clusterIPs === undefined || clusterIPs !== clusterIP
    ? spec
    : { ...spec, clusterIPs: [clusterIP] }
}

/**
 * The next version of a service with what the last was given and its writer does not repeat, and
 * without what he repeats though its new type has no use for it.
 */
export function withGivenValues(service: JsonObject, live: JsonObject): JsonObject {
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
  // Who changes the one means the list as well.
  const isOld = address !== had && isDeepStrictEqual(all, before['clusterIPs'])
  const clusterIPs = isOld ? undefined : all
  const families = ['ipFamilies', 'ipFamilyPolicy'].map((name) => {
    return [name, spec[name] ?? (isKept ? before[name] : undefined)] as const
  })
  const kept = withFields(spec, { clusterIP: address, clusterIPs, ...Object.fromEntries(families) })
  return withAddressList(kept)
}

/** Ports of nodes are known again by the name of the service's port. */
function withPorts(spec: JsonObject, before: JsonObject): JsonObject {
  if (!OUTSIDE.has(textIn(spec, 'type')) || !OUTSIDE.has(textIn(before, 'type'))) return spec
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

/** Fields that belong to some types only, by whether a service has use for them. */
const USES: Readonly<Record<string, (spec: JsonObject) => boolean>> = {
  clusterIP: hasAddress,
  clusterIPs: hasAddress,
  ipFamilies: hasAddress,
  ipFamilyPolicy: hasAddress,
  healthCheckNodePort: isHealthChecked,
  allocateLoadBalancerNodePorts: ({ type }) => type === 'LoadBalancer',
  loadBalancerClass: ({ type }) => type === 'LoadBalancer',
  externalTrafficPolicy: isReachable,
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
  const isInside = !OUTSIDE.has(textIn(spec, 'type')) && OUTSIDE.has(textIn(before, 'type'))
  if (!isInside || !isRepeated) return left
  return withFields(left, { ports: ports.map((port) => withFields(port, { nodePort: undefined })) })
}

function hasAddress({ type }: JsonObject): boolean {
  return type !== 'ExternalName'
}

/** Whether a balancer asks nodes if they have pods of it. */
export function isHealthChecked({ type, externalTrafficPolicy }: JsonObject): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
}

/** Whether others than the cluster's own may come to it. */
export function isReachable({ type, externalIPs }: JsonObject): boolean {
  const isNamed = type === 'ClusterIP' && Array.isArray(externalIPs) && externalIPs.length > 0
  return isNamed || OUTSIDE.has(textOf(type))
}

/** Whether its ports are ports of all nodes too. */
export function takesNodePorts({
  type,
  allocateLoadBalancerNodePorts: asked,
}: JsonObject): boolean {
  return type === 'NodePort' || (type === 'LoadBalancer' && (asked as JsonValue) !== false)
}
