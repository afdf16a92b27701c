import type { Random } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, textIn, textsOf } from '../../api/json.ts'
import type { BackendHostPort } from '../connect/dialer.ts'
import type { WatchCacheContents } from '../storage/watch-cache-contents.ts'

/** A port of a service. */
export interface ServicePortReference {
  readonly namespace: string
  readonly name: string
  readonly port: number
}

/** A Service with its endpoints. */
export interface ServiceWithEndpoints {
  readonly service: JsonObject | undefined
  readonly slices: readonly JsonObject[]
  /** Used only if there are no EndpointSlices. */
  readonly endpoints: JsonObject | undefined
}

/** The endpoints of a Service, or kube-aggregator's reason why there are none. */
export type ServiceEndpointsResult =
  | { readonly type: 'found'; readonly endpoints: readonly BackendHostPort[] }
  | { readonly type: 'missing'; readonly reason: string; readonly message: string }

/**
 * Finds the ready endpoints of a Service port. They are dialled directly, because the cluster IP
 * works only on a machine with a service proxy.
 */
export function locate(
  place: ServicePortReference,
  known: ServiceWithEndpoints,
): ServiceEndpointsResult {
  const what = `service/${place.name} in "${place.namespace}"`
  const { service } = known
  if (service === undefined) return missing('ServiceNotFound', `${what} is not present`)
  const spec = partOf(service, 'spec')
  if (textIn(spec, 'type') === 'ExternalName') {
    const host = textIn(spec, 'externalName').replace(/\.$/, '')
    return { type: 'found', endpoints: [{ host, port: place.port }] }
  }
  const port = objectsOf(spec['ports']).find((one) => one['port'] === place.port)
  if (port === undefined) {
    return missing('ServicePortError', `${what} is not listening on port ${place.port}`)
  }
  const slices = known.slices.length > 0 ? known.slices : slicesOf(known.endpoints)
  if (slices.length === 0) {
    return missing('EndpointsNotFound', `cannot find endpointslices for ${what}`)
  }
  const name = textIn(port, 'name')
  const endpoints = readyEndpoints(slices, name)
  if (endpoints.length > 0) return { type: 'found', endpoints }
  const why = `have no addresses with port name "${name}"`
  return missing('MissingEndpoints', `endpointslices for ${what} ${why}`)
}

function missing(reason: string, message: string): ServiceEndpointsResult {
  return { type: 'missing', reason, message }
}

function readyEndpoints(
  slices: readonly JsonObject[],
  portName: string,
): readonly BackendHostPort[] {
  return slices.flatMap(({ ports, endpoints }) => {
    const named = objectsOf(ports).find((one) => textIn(one, 'name') === portName)
    const port = Number(named?.['port'] ?? 0)
    if (port === 0) return []
    return objectsOf(endpoints)
      .filter((one) => partOf(one, 'conditions')['ready'] !== false)
      .map(({ addresses }) => ({ host: textsOf(addresses)[0] ?? '', port }))
  })
}

/** Converts `Endpoints` to EndpointSlices. */
function slicesOf(endpoints: JsonObject | undefined): readonly JsonObject[] {
  return objectsOf(endpoints?.['subsets']).map(({ ports = [], addresses }) => ({
    ports,
    endpoints: objectsOf(addresses).map(({ ip = '' }) => ({ addresses: [ip] })),
  }))
}

/** Picks a random ready endpoint of a Service port. Throws if there is none. */
export function serviceEndpoint(
  { index }: WatchCacheContents,
  random: Random,
  place: ServicePortReference,
): BackendHostPort {
  const located = locate(place, knownOf(index, place))
  if (located.type === 'missing') throw new Error(refusal(located.reason, place))
  const { endpoints } = located
  const chosen = endpoints[random.below(endpoints.length)]
  if (chosen === undefined) throw new Error(refusal('', place))
  return chosen
}

/** kube-apiserver's messages for a Service that cannot be resolved. */
function refusal(reason: string, { name, port }: ServicePortReference): string {
  if (reason === 'ServiceNotFound') return `service "${name}" not found`
  if (reason === 'ServicePortError') return `no service port ${port} found for service "${name}"`
  return `no endpoints available for service "${name}"`
}

function knownOf(
  index: WatchCacheContents['index'],
  { namespace, name }: ServicePortReference,
): ServiceWithEndpoints {
  const read = (path: string): JsonObject | undefined => index.get(path)?.stored.read()
  const prefix = `endpointslices/${namespace}/`
  const labels = [{ key: 'kubernetes.io/service-name', operator: 'in', values: [name] }] as const
  const slices: JsonObject[] = []
  index.select({ prefix, labels, fields: [] }, prefix, ({ stored }) => {
    slices.push(stored.read())
    return true
  })
  const service = read(`services/specs/${namespace}/${name}`)
  return { service, slices, endpoints: read(`services/endpoints/${namespace}/${name}`) }
}
