import type { JsonObject } from '../../../proto/index.ts'
import type { Kind } from '../../api/kinds.ts'

/** Kinds that are stored and served, but that no Keelson component acts on yet. */
const KINDS: Readonly<Record<string, readonly string[]>> = {
  autoscaling: ['HorizontalPodAutoscaler'],
  'admissionregistration.k8s.io': ['MutatingAdmissionPolicy', 'MutatingAdmissionPolicyBinding'],
  'flowcontrol.apiserver.k8s.io': ['FlowSchema', 'PriorityLevelConfiguration'],
  'networking.k8s.io': ['Ingress'],
  'resource.k8s.io': ['DeviceTaintRule', 'ResourceClaim', 'ResourceClaimTemplate'],
  'scheduling.k8s.io': ['CompositePodGroup', 'PodGroup', 'Workload'],
  'storage.k8s.io': ['VolumeAttachment'],
  'storagemigration.k8s.io': ['StorageVersionMigration'],
}

/** Fields of other kinds that have no effect yet, by `apiVersion/Kind`. */
const FEATURES: Readonly<Record<string, (object: JsonObject) => readonly string[]>> = {
  // Claims are bound to existing volumes of a class, but no volume is provisioned.
  'storage.k8s.io/v1/StorageClass': ({ provisioner }) =>
    provisioner === 'kubernetes.io/no-provisioner' ? [] : ['provisioner'],
}

/** Warns when an object first uses an unimplemented feature, so that users do not rely on it. */
export function noEffectWarnings(
  { apiVersion, group, kind }: Kind,
  object: JsonObject,
  before: JsonObject | undefined,
): readonly string[] {
  const unimplemented = (one: JsonObject): readonly string[] =>
    KINDS[group]?.includes(kind) === true
      ? [kind]
      : (FEATURES[`${apiVersion}/${kind}`]?.(one) ?? [])
  const warned = before === undefined ? [] : unimplemented(before)
  return unimplemented(object)
    .filter((what) => !warned.includes(what))
    .map((what) => `${what} has no effect yet, unless an external controller acts on it`)
}
