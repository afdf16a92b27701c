import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf } from '../../api/metadata.ts'
import { invalidValue } from '../validation/problem.ts'
import type { ObjectAccess } from '../storage/object-store.ts'
import { ApiError, invalid, notFound } from '../api-error.ts'
import {
  changeObject,
  checkIdentity,
  createObject,
  type Admitted,
  type WriteTarget,
  type Written,
} from './write-object.ts'

/** Built-in kinds that allow create on update. */
const CREATE_ON_UPDATE = new Set([
  'ClusterRole',
  'ClusterRoleBinding',
  'Endpoints',
  'Event',
  'Lease',
  'LeaseCandidate',
  'LimitRange',
  'Role',
  'RoleBinding',
  'RuntimeClass',
  'Service',
])

/** Built-in kinds that, like custom resources, require a `resourceVersion` in an update. */
const REQUIRES_VERSION = new Set([
  'ClusterTrustBundle',
  'CompositePodGroup',
  'CSIDriver',
  'CSINode',
  'CSIStorageCapacity',
  'CustomResourceDefinition',
  'Eviction',
  'EvictionRequest',
  'Lease',
  'LeaseCandidate',
  'MutatingAdmissionPolicy',
  'MutatingAdmissionPolicyBinding',
  'MutatingWebhookConfiguration',
  'PodCertificateRequest',
  'PodDisruptionBudget',
  'PodGroup',
  'ResourcePoolStatusRequest',
  'RuntimeClass',
  'StorageVersion',
  'StorageVersionMigration',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'ValidatingWebhookConfiguration',
  'VolumeAttachment',
  'Workload',
])

/** Replaces an object, or creates it if its kind allows create on update. Throws `ApiError`. */
export async function replaceObject(
  store: ObjectAccess,
  target: WriteTarget,
  given: JsonObject,
  admit: (object: JsonObject) => Promise<Admitted>,
): Promise<Written> {
  const { kind, name, path, subresource } = target
  const isCustom = 'definition' in kind
  const stored = await store.read(path)
  if (stored === undefined) {
    if (isCustom || subresource !== '' || !CREATE_ON_UPDATE.has(kind.kind))
      throw notFound(kind, name)
    // A UID in the request refers to an object that was deleted.
    checkIdentity(kind, name, {}, given)
    try {
      return await createObject(store, target, given, admit)
    } catch (error) {
      // If another client created it first, continue as an update.
      if (!(error instanceof ApiError) || error.code !== 'AlreadyExists') throw error
    }
  }
  if (
    (isCustom || REQUIRES_VERSION.has(kind.kind)) &&
    metadataOf(given)['resourceVersion'] === undefined
  ) {
    const why = 'must be specified for an update'
    throw invalid(kind, name, [invalidValue('metadata.resourceVersion', 0, why)])
  }
  return changeObject(store, target, stored, () => given)
}
