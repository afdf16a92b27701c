import { Namespace, Pod } from '../../api/generated/core.ts'
import { hasMeshSidecar, MESH_MODE_LABEL } from '../../api/objects/mesh.ts'
import { EVENTS } from '../../api/rbac/default-roles/notation.ts'
import { inUse, type Addon } from '../addon.ts'
import { HTTPRoute } from '../gateway-api/types.ts'
import { AccessPolicy } from './access-policy.ts'
import { MESH_RESTRICTION } from './restriction.ts'

/** The service mesh: HAProxy beside each pod, for mutual TLS, access policies and routes. */
export const mesh: Addon = {
  name: 'mesh',
  rules: `${EVENTS};
    create delete update on secrets;
    update on accesspolicies/status in mesh.keelson.io;
    update on httproutes/status in gateway.networking.k8s.io`,
  restriction: MESH_RESTRICTION,
  objects: async () => (await import('./objects.ts')).MESH_OBJECTS,
  usedBy: [
    inUse(Namespace, ({ metadata }) => metadata.labels?.[MESH_MODE_LABEL] !== undefined),
    // Pods keep their sidecars, and need certificates, after their namespace has lost the label.
    inUse(Pod, hasMeshSidecar),
    inUse(AccessPolicy),
    inUse(
      HTTPRoute,
      ({ spec }) => spec.parentRefs?.some(({ kind }) => kind === 'Service') === true,
    ),
  ],
  load: async () => (await import('./controllers.ts')).MESH_CONTROLLERS,
  injection: {
    namespaceLabel: MESH_MODE_LABEL,
    load: async () => (await import('./injection.ts')).injectSidecar,
  },
}
