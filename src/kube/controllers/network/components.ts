// The endpoints of Services that select the scheduler, the controller manager or kube-proxy.
import { familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import {
  Endpoints,
  Node,
  Service,
  type EndpointAddress,
  type EndpointPort,
} from '../../api/generated/core.ts'
import { componentHostOf, PROXY_METRICS_PORT } from '../../api/objects/components.ts'
import { keysOf } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { podsOf } from './selection.ts'

const API_SERVERS = { namespace: 'default', name: 'kubernetes' }

const SERVICES_BY_HOST: InformerIndex<Service> = {
  resource: Service,
  termsOf: (service) => [componentHostOf(service) ?? []].flat(),
}

/** An endpoint that is a process of Keelson. It counts as ready, so that its failure is seen. */
export interface BuiltInComponentEndpoint {
  readonly address: EndpointAddress
  readonly ports: readonly EndpointPort[]
}

/** There are none while pods match the selector: the cluster then runs the original component. */
export function componentsOf(
  service: Service,
  family: IpAddressFamily,
  view: InformerCacheReader,
): readonly BuiltInComponentEndpoint[] {
  const host = componentHostOf(service)
  if (host === undefined || podsOf(service, view).length > 0) return []
  return (host === 'nodes' ? proxiesOf(view) : apiServersOf(view))
    .filter(({ address }) => familyOf(address.ip) === family)
    .map(({ address, port }) => ({
      address,
      ports: (service.spec.ports ?? []).map(({ name, protocol, appProtocol }) => {
        return { name, port, protocol, appProtocol }
      }),
    }))
}

/** The keys of the Services that a change of the API servers affects. */
export function servicesOfApiServers(
  now: Endpoints | undefined,
  before: Endpoints | undefined,
  view: InformerCacheReader,
): readonly string[] {
  const { namespace, name } = (now ?? before)?.metadata ?? {}
  const isTheirs = namespace === API_SERVERS.namespace && name === API_SERVERS.name
  return isTheirs ? keysOf(view.find(SERVICES_BY_HOST, 'apiServers')) : []
}

/** The keys of the Services that a change of a node's proxy affects. */
export function servicesOfProxy(
  now: Node | undefined,
  before: Node | undefined,
  view: InformerCacheReader,
): readonly string[] {
  const services = view.find(SERVICES_BY_HOST, 'nodes')
  if (services.length === 0) return []
  return isSame(now && addressOfProxy(now), before && addressOfProxy(before))
    ? []
    : keysOf(services)
}

interface ComponentListenAddress {
  readonly address: EndpointAddress
  readonly port: number
}

function apiServersOf(view: InformerCacheReader): readonly ComponentListenAddress[] {
  return (view.get(Endpoints, API_SERVERS)?.subsets ?? []).flatMap(({ addresses = [], ports }) => {
    const port = ports?.[0]?.port
    return port === undefined ? [] : addresses.map(({ ip }) => ({ address: { ip }, port }))
  })
}

function proxiesOf(view: InformerCacheReader): readonly ComponentListenAddress[] {
  const addresses = view.list(Node).flatMap((node) => addressOfProxy(node) ?? [])
  return addresses.map((address) => ({ address, port: PROXY_METRICS_PORT }))
}

/** The agent listens at the node's primary address. */
function addressOfProxy(node: Node): EndpointAddress | undefined {
  const ip = node.status.addresses?.find(({ type }) => type === 'InternalIP')?.address
  if (ip === undefined || isSimulated(node)) return undefined
  const { name, uid } = node.metadata
  return { ip, nodeName: name, targetRef: { kind: 'Node', name, uid } }
}
