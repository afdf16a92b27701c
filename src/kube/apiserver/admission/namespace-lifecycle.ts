import { ApiError } from '../api-error.ts'
import { isWriteOf, refusal, type AdmissionPlugin } from './plugin.ts'

/** Clients assume that these namespaces exist. */
const SYSTEM_NAMESPACES = new Set(['default', 'kube-system', 'kube-public'])

/** Refuses creates in a missing or terminating namespace, and the deletion of a system one. */
export const namespaceLifecycle: AdmissionPlugin = {
  name: 'NamespaceLifecycle',
  handles: (attributes) =>
    attributes.operation === 'CREATE'
      ? attributes.namespace !== ''
      : isWriteOf(attributes, '/namespaces', 'DELETE'),

  // It changes nothing, but must refuse before other plugins look into the namespace.
  async mutate(attributes, lookup) {
    const { operation, namespace, name, object } = attributes
    if (operation === 'DELETE') {
      if (!SYSTEM_NAMESPACES.has(name)) return object
      throw refusal(attributes, 'this namespace may not be deleted')
    }
    const lifecycle = await lookup.guard(`namespaces/${namespace}`)
    if (lifecycle === 'active') return object
    if (lifecycle === 'missing') {
      const details = { name: namespace, kind: 'namespaces' }
      throw new ApiError('NotFound', `namespaces "${namespace}" not found`, details)
    }
    const why = `unable to create new content in namespace ${namespace} because it is being terminated`
    const message = `namespace ${namespace} is being terminated`
    const cause = { reason: 'NamespaceTerminating', message, field: 'metadata.namespace' }
    throw refusal(attributes, why, [cause])
  },
}
