import { Deployment } from '../../../api/generated/apps.ts'
import { ConfigMap, Namespace, Pod, Secret, Service } from '../../../api/generated/core.ts'
import { EndpointSlice } from '../../../api/generated/discovery.ts'
import { keyOf, keysOf, type KubeObject } from '../../../api/objects/resource.ts'
import type { InformerIndex } from '../../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import type { ControllerWatch } from '../../../client/runner/controller.ts'
import { policiesTrusting, targetKeysOf } from '../../gateway-api/backend-tls.ts'
import {
  BackendTLSPolicy,
  Gateway,
  GatewayClass,
  ReferenceGrant,
  ROUTE_RESOURCES,
} from '../../gateway-api/types.ts'
import { serviceKeyOf } from '../../haproxy/pools.ts'
import { edgeWatches } from '../../mesh/calls.ts'
import { budgetWatches } from '../budget.ts'
import { proxyAt, proxyNameOf } from '../proxy-objects.ts'
import { isSettings } from '../settings.ts'
import { watchEach } from '../watch-each.ts'
import { gatewayKeysOf, routesToService } from './attachment.ts'
import { watchPlaces } from '../placement.ts'

/** On a proxy's objects, the key of their Gateway. An owner cannot be in another namespace. */
export const GATEWAY_ANNOTATION = 'keelson.io/gateway'

const BY_SECRET: InformerIndex<Gateway> = {
  resource: Gateway,
  termsOf: ({ metadata, spec }) =>
    spec.listeners
      .flatMap(({ tls }) => tls?.certificateRefs ?? [])
      .map(({ namespace = metadata.namespace, name }) => keyOf({ namespace, name })),
}

/** The changes that wake a Gateway. */
export const GATEWAY_WATCHES: readonly ControllerWatch[] = [
  ...ROUTE_RESOURCES.map((resource) => watchEach(resource, gatewayKeysOf)),
  watchEach(BackendTLSPolicy, gatewaysUnder),
  watchEach(GatewayClass, (_, view) => keysOf(view.list(Gateway))),
  watchEach(ReferenceGrant, (_, view) => keysOf(view.list(Gateway))),
  watchEach(ConfigMap, (map, view) =>
    isSettings(map)
      ? keysOf(view.list(Gateway))
      : policiesTrusting(view, map).flatMap((policy) => gatewaysUnder(policy, view)),
  ),
  watchEach(Namespace, ({ metadata }, view) =>
    ROUTE_RESOURCES.flatMap((kind) => view.list(kind, metadata.name)).flatMap(gatewayKeysOf),
  ),
  ...edgeWatches((view) => keysOf(view.list(Gateway))),
  watchPlaces((view) => keysOf(view.list(Gateway))),
  ...budgetWatches((view) => keysOf(view.list(Gateway))),
  watchEach(Deployment, ownerOf),
  watchEach(Pod, (pod, view) => {
    const name = proxyNameOf(pod)
    const deployment = name === undefined ? undefined : view.get(Deployment, proxyAt(name))
    return deployment === undefined ? [] : ownerOf(deployment)
  }),
  watchEach(Secret, (one, view) => [
    ...ownerOf(one),
    ...keysOf(view.find(BY_SECRET, keyOf(one.metadata))),
  ]),
  watchEach(Service, (one, view) => [...ownerOf(one), ...usersOf(view, keyOf(one.metadata))]),
  watchEach(EndpointSlice, (slice, view) => usersOf(view, serviceKeyOf(slice))),
]

function ownerOf(object: KubeObject): readonly string[] {
  const key = proxyNameOf(object) && object.metadata.annotations?.[GATEWAY_ANNOTATION]
  return key ? [key] : []
}

function gatewaysUnder(policy: BackendTLSPolicy, view: InformerCacheReader): readonly string[] {
  return targetKeysOf(policy).flatMap((service) => usersOf(view, service))
}

function usersOf(view: InformerCacheReader, service: string): readonly string[] {
  return routesToService(view, service).flatMap(gatewayKeysOf)
}
