import type { Random } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf } from '../../api/metadata.ts'
import { invalid, notFound } from '../api-error.ts'
import { invalidValue } from '../validation/problem.ts'
import { checkIdentity, creation, modification } from './changes.ts'
import type { Change, WriteTarget } from './target.ts'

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

/** Replaces an object, or creates it if its kind allows create on update. */
export function replacement(target: WriteTarget, given: JsonObject, random: Random): Change {
  const { kind, name, subresource } = target
  const isCustom = 'definition' in kind
  const mayCreate = !isCustom && subresource === '' && CREATE_ON_UPDATE.has(kind.kind)
  const needsVersion = isCustom || REQUIRES_VERSION.has(kind.kind)
  return {
    startsFrom: 'cache',
    propose(live) {
      if (live === undefined) {
        if (!mayCreate) throw notFound(kind, name)
        // A UID in the request refers to an object that was deleted.
        checkIdentity(target, {}, given)
        return creation(target, given, random).propose(live)
      }
      if (needsVersion && metadataOf(given)['resourceVersion'] === undefined) {
        const why = 'must be specified for an update'
        // Here Kubernetes names the resource in place of the kind.
        const resource = { group: kind.group, kind: kind.plural }
        throw invalid(resource, name, [invalidValue('metadata.resourceVersion', 0, why)])
      }
      return modification(target, () => given).propose(live)
    },
  }
}
