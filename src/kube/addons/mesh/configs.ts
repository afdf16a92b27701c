import { Namespace, Pod, Service, ServiceAccount } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import { keyOf, oldestFirst, type KubeObject, type Resource } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import {
  defineController,
  watch,
  type ReconcileContext,
  type Controller,
  type ReconcilePlan,
  type ControllerWatch,
} from '../../client/runner/controller.ts'
import { create, update } from '../../client/runner/writes.ts'
import { resolveServices, translateRoute } from '../gateway-api/routes.ts'
import { HTTPRoute, ReferenceGrant } from '../gateway-api/types.ts'
import { AccessPolicy } from './access-policy.ts'
import { outboundOf } from './destinations.ts'
import { fitSidecar } from './fit.ts'
import {
  accountKeys,
  isInMesh,
  keysOfMembers,
  traitsOf,
  type MeshServiceAccount,
} from './members.ts'
import { accessTo } from './policies.ts'
import { MESH_ROUTES, serviceParents } from './routes.ts'
import { CONFIGS, credentialsIn, IDENTITIES } from './secrets.ts'

/** The last version of each route that could be carried out. */
type LastGoodMeshRoutes = readonly HTTPRoute[]

/** Keeps the configuration of the sidecars of each service account that has pods in the mesh. */
export const configs: Controller = defineController<ServiceAccount, LastGoodMeshRoutes>({
  name: 'mesh-config-controller',
  for: ServiceAccount,
  // Each write makes the account's sidecars reload.
  minIntervalMs: 200,
  watches: [
    CONFIGS.watch(),
    IDENTITIES.watch(),
    watch(AccessPolicy, (now, before, view) =>
      accountKeys(view, (now ?? before)?.metadata.namespace),
    ),
    watch(Pod, (now, before, view) => {
      if (traitsOf(now) === traitsOf(before)) return []
      return [...accountKeys(view), ...keysOfMembers([before])]
    }),
    watch(Namespace, (_now, _before, view) => accountKeys(view)),
    watch(HTTPRoute, (now, before, view) => {
      const matters = [now, before].some((route) => route && serviceParents(route).length > 0)
      return matters ? accountKeys(view) : []
    }),
    ...[Service, EndpointSlice, ReferenceGrant].map(wakingAll),
  ],
  plan: ({ metadata }, context) => planFor(metadata, context),
  planAbsent: ({ namespace = '', name }, context) => planFor({ namespace, name }, context),
})

function wakingAll(resource: Resource): ControllerWatch {
  return watch<KubeObject>(resource, (now, before, view) => {
    const namespace = (now ?? before)?.metadata.namespace ?? ''
    const matters = isInMesh(namespace, view) || view.find(MESH_ROUTES, namespace).length > 0
    return matters ? accountKeys(view) : []
  })
}

function planFor(
  account: MeshServiceAccount,
  context: ReconcileContext<LastGoodMeshRoutes>,
): ReconcilePlan<LastGoodMeshRoutes, never> {
  const cleanUp = CONFIGS.cleanUp(account, context)
  if (cleanUp !== undefined) return cleanUp
  const routes = goodRoutes(context, context.memory ?? [])
  const credentials = credentialsIn(IDENTITIES.get(account, context))
  if (credentials === undefined) return { memory: routes }
  const access = accessTo(account, context)
  const outbound = outboundOf({ namespace: account.namespace, credentials, routes }, context)
  const { files, omitted } = fitSidecar({ credentials, access, outbound }, account.namespace)
  const draft = CONFIGS.draft(account, files)
  const secret = CONFIGS.get(account, context)
  if (isSame(secret?.data, draft.data)) return { memory: routes }
  const which = omitted.length > 3 ? `${omitted.length} namespaces` : omitted.join(', ')
  const message =
    `the mesh is too large for one Secret: the pods of ${keyOf(account)} ` +
    `cannot call the Services of ${which}`
  return {
    writes: [
      secret
        ? update(CONFIGS.resource, { ...secret, data: draft.data })
        : create(CONFIGS.resource, draft),
    ],
    events: omitted.length === 0 ? [] : [warning('MeshTooLarge', message)],
    memory: routes,
  }
}

function goodRoutes(view: InformerCacheReader, before: LastGoodMeshRoutes): LastGoodMeshRoutes {
  return view
    .find(MESH_ROUTES, '')
    .toSorted(oldestFirst)
    .flatMap((route) => {
      if (translateRoute(route, resolveServices(view, route)).unsupported === undefined)
        return route
      return before.find(({ metadata }) => metadata.uid === route.metadata.uid) ?? []
    })
}
