import { isIP } from 'node:net'
import { Service } from '../../api/generated/core.ts'
import { EndpointSlice, type Endpoint } from '../../api/generated/discovery.ts'
import { compareText, keyOf, type ObjectName } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { ProxyServerPool, ProxyBackendServer } from './model.ts'

/** Stands for servers that must not or cannot be called. Its requests get 503. */
export const UNAVAILABLE: ProxyServerPool = { name: 'not-found', servers: [] }

/** {@link poolOf}, or a function that adds to its result. */
export type ServerPoolFinder = typeof poolOf

/** The key of the Service that a slice belongs to. */
export function serviceKeyOf({ metadata: { namespace, labels } }: EndpointSlice): string {
  return keyOf({ namespace, name: labels?.['kubernetes.io/service-name'] ?? '' })
}

const SLICES_BY_SERVICE: InformerIndex<EndpointSlice> = {
  resource: EndpointSlice,
  termsOf: (slice) => [serviceKeyOf(slice)],
}

/**
 * The ready endpoints of a Service's port, given by number or name, or else why there is no such
 * port. As in the service proxy, terminating endpoints that still serve are the last resort.
 */
export function poolOf(
  view: InformerCacheReader,
  at: ObjectName,
  port: number | string,
): ProxyServerPool | string {
  const key = keyOf(at)
  const service = view.get(Service, at)
  if (service === undefined) return `the Service ${key} does not exist`
  if (service.spec.type === 'ExternalName') {
    const advice = 'use a Service without a selector, and an EndpointSlice with the addresses'
    return `the Service ${key} is of type ExternalName; ${advice}`
  }
  const found = service.spec.ports?.find(
    (one) => one.protocol === 'TCP' && (one.port === port || one.name === port),
  )
  if (found === undefined) return `the Service ${key} has no TCP port ${port}`
  const slices = view
    .find(SLICES_BY_SERVICE, key)
    .filter(({ addressType }) => addressType === (service.spec.ipFamilies?.[0] ?? 'IPv4'))
  const select = (isUsable: (endpoint: Endpoint) => boolean): readonly ProxyBackendServer[] =>
    serversOf(slices, found.name ?? '', isUsable)
  const ready = select(({ conditions }) => conditions.ready !== false)
  return {
    name: `${key}:${found.port}`,
    servers: ready.length > 0 ? ready : select(({ conditions }) => conditions.serving === true),
    isHttp2: found.appProtocol === 'kubernetes.io/h2c',
  }
}

function serversOf(
  slices: readonly EndpointSlice[],
  portName: string,
  isUsable: (endpoint: Endpoint) => boolean,
): readonly ProxyBackendServer[] {
  const servers = new Map<string, ProxyServerOnNode>()
  for (const slice of slices) {
    const port = slice.ports?.find(({ name }) => name === portName)?.port
    if (port === undefined || port < 1 || port > 65_535) continue
    for (const endpoint of slice.endpoints ?? []) {
      const [address = ''] = endpoint.addresses
      if (!isUsable(endpoint) || !isIP(address)) continue
      servers.set(`${address} ${port}`, { server: { address, port }, node: endpoint.nodeName })
    }
  }
  return interleaved([...servers].toSorted(([a], [b]) => compareText(a, b)).map(([, one]) => one))
}

interface ProxyServerOnNode {
  readonly server: ProxyBackendServer
  readonly node: string | undefined
}

/** A retry goes to the next server, which should not be on the same dead node. */
function interleaved(all: readonly ProxyServerOnNode[]): readonly ProxyBackendServer[] {
  return [...Map.groupBy(all, ({ node }) => node).values()]
    .flatMap((some) => some.map(({ server }, at) => ({ server, place: (at + 0.5) / some.length })))
    .toSorted((a, b) => a.place - b.place)
    .map(({ server }) => server)
}
