// HTTPRoutes whose parent is a Service, as Gateway API defines them for a mesh.
import { Namespace, Pod, Service, type ServicePort } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { MESH_MODE_LABEL } from '../../api/objects/mesh.ts'
import { keyOf, keysOf } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import {
  isProblem,
  planRouteStatus,
  type GatewayConditionProblem,
} from '../gateway-api/conditions.ts'
import { resolveServices, translateRoute } from '../gateway-api/routes.ts'
import {
  HTTPRoute,
  ReferenceGrant,
  type ParentRef,
  type GatewayObjectReference,
} from '../gateway-api/types.ts'
import { isInMesh, isMember } from './members.ts'

const CONTROLLER_NAME = 'keelson.io/mesh'
const HTTP_PROTOCOLS = new Set(['http', 'kubernetes.io/h2c', 'kubernetes.io/ws'])

/** The ports of a Service to which a route applies. */
export interface MeshRouteAttachment {
  readonly service: Service
  readonly ports: readonly ServicePort[]
}

/** The routes that have a Service as a parent: under '', and under each namespace they touch. */
export const MESH_ROUTES: InformerIndex<HTTPRoute> = {
  resource: HTTPRoute,
  termsOf(route) {
    const parents = serviceParents(route)
    if (parents.length === 0) return []
    const backends = route.spec.rules?.flatMap(({ backendRefs = [] }) => backendRefs) ?? []
    const refs: readonly GatewayObjectReference[] = [...parents, ...backends]
    const named = refs.flatMap(({ namespace }) => namespace ?? [])
    return [...new Set(['', route.metadata.namespace, ...named])]
  },
}

/** The parents of a route that are the mesh's to answer for. */
export function serviceParents({ spec }: HTTPRoute): readonly ParentRef[] {
  return spec.parentRefs?.filter(({ kind }) => kind === 'Service') ?? []
}

/** Whether a port says that it carries HTTP, by its `appProtocol` or else by its name. */
export function isHttp({ appProtocol, name = '' }: ServicePort): boolean {
  return appProtocol === undefined ? /^http(-|$)/.test(name) : HTTP_PROTOCOLS.has(appProtocol)
}

/** The TCP ports of a Service that has an IPv4 cluster address. */
export function callablePorts({ spec }: Service): readonly ServicePort[] {
  if (!/^[\d.]+$/.test(spec.clusterIP ?? '')) return []
  return spec.ports?.filter(({ protocol }) => protocol === 'TCP') ?? []
}

/** A parent that names no port means the HTTP ports, or all ports if none says that it is one. */
export function attach(
  route: HTTPRoute,
  parent: ParentRef,
  view: InformerCacheReader,
): MeshRouteAttachment | GatewayConditionProblem {
  const { group, namespace = route.metadata.namespace, name, port, sectionName } = parent
  const none = (message: string): GatewayConditionProblem => ({
    reason: 'NoMatchingParent',
    message,
  })
  if (group !== '' && group !== 'core') return none('a parent of kind Service needs group: ""')
  if (!isInMesh(route.metadata.namespace, view)) {
    return { reason: 'NotInMesh', message: `the namespace has no label ${MESH_MODE_LABEL}` }
  }
  const key = keyOf({ namespace, name })
  const service = view.get(Service, { namespace, name })
  if (service === undefined) return none(`the Service ${key} does not exist`)
  const matching = callablePorts(service).filter(
    (one) => (port ?? one.port) === one.port && (sectionName ?? one.name) === one.name,
  )
  if (matching.length === 0) return none(`the Service ${key} has no such TCP port on a cluster IP`)
  return { service, ports: matching.some(isHttp) ? matching.filter(isHttp) : matching }
}

/** Writes the mesh's entries of each route's `status.parents`. */
export const routeStatus: Controller = defineController({
  name: 'mesh-route-controller',
  for: HTTPRoute,
  watches: [
    watch(Namespace, (now, _, view) => keysTouching(now?.metadata.name, view)),
    watch(Pod, (now, before, view) => {
      if (isMember(now) === isMember(before)) return []
      return keysTouching((now ?? before)?.metadata.namespace, view)
    }),
    watch(Service, (now, before, view) => keysTouching((now ?? before)?.metadata.namespace, view)),
    watch(ReferenceGrant, (now, before, view) =>
      keysTouching((now ?? before)?.metadata.namespace, view),
    ),
    watch(EndpointSlice),
  ],
  plan(route, context) {
    const parents = serviceParents(route).map((parentRef) => {
      const attachment = attach(route, parentRef, context)
      const { unsupported, unresolved } = translateRoute(route, resolveServices(context, route))
      const refusal = isProblem(attachment) ? attachment : unsupported
      return { parentRef, verdicts: { Accepted: refusal, ResolvedRefs: unresolved } }
    })
    return planRouteStatus(HTTPRoute, route, CONTROLLER_NAME, parents, context.now)
  },
})

function keysTouching(namespace: string | undefined, view: InformerCacheReader): readonly string[] {
  if (namespace === undefined) return []
  return keysOf(view.find(MESH_ROUTES, namespace))
}
