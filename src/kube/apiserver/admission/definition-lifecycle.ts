import { ApiError, pathNotFound } from '../api-error.ts'
import type { CustomKind } from '../crd/custom-kinds.ts'
import { DEFINITIONS } from '../served-kind-table.ts'
import type { AdmissionPlugin } from './plugin.ts'

/**
 * Refuses to create a custom resource whose CRD is missing or terminating. kube-apiserver checks
 * this outside its chain, so the name is ours.
 */
export const definitionLifecycle: AdmissionPlugin = {
  name: 'CustomResourceDefinitionLifecycle',
  // A changed schema then applies to its writer's next request, which it would otherwise prune.
  reads: [DEFINITIONS],
  handles: ({ operation, kind }) => operation === 'CREATE' && 'definition' in kind,

  async mutate({ kind, object }, lookup) {
    const lifecycle = await lookup.guard(DEFINITIONS + (kind as CustomKind).definition)
    if (lifecycle === 'active') return object
    if (lifecycle === 'missing') throw pathNotFound()
    const why = 'create not allowed while custom resource definition is terminating'
    throw new ApiError('MethodNotAllowed', why)
  },
}
