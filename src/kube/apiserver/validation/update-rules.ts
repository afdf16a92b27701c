import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { isObject, partOf, withFields } from '../../api/json.ts'
import type { Kind } from '../../api/kinds.ts'
import { nodeUpdateProblems } from './kinds/nodes.ts'
import { ephemeralUpdateProblems, resizeProblems } from './kinds/pod-subresources.ts'
import { podUpdateProblems } from './kinds/pod-updates.ts'
import { forbidden, invalidValue, type Problem } from './problem.ts'
import { serviceUpdateProblems } from './kinds/services.ts'
import { claimUpdateProblems, volumeUpdateProblems } from './kinds/volume-updates.ts'

/** Validates an update of one kind. */
type UpdateRule = (object: JsonObject, live: JsonObject) => readonly Problem[]

/** The immutable fields, by `group/Kind`. */
const IMMUTABLE: Readonly<Record<string, readonly string[]>> = {
  '/ResourceQuota': ['spec.scopes'],
  '/Secret': ['type'],
  'apps/ControllerRevision': ['data'],
  'apps/DaemonSet': ['spec.selector'],
  'apps/Deployment': ['spec.selector'],
  'apps/ReplicaSet': ['spec.selector'],
  'apps/StatefulSet': [
    'spec.selector',
    'spec.volumeClaimTemplates',
    'spec.serviceName',
    'spec.podManagementPolicy',
  ],
  'apiextensions.k8s.io/CustomResourceDefinition': [
    'spec.group',
    'spec.scope',
    'spec.names.kind',
    'spec.names.plural',
  ],
  'batch/Job': [
    'spec.selector',
    'spec.completionMode',
    'spec.podFailurePolicy',
    'spec.backoffLimitPerIndex',
    'spec.managedBy',
    'spec.successPolicy',
  ],
  'discovery.k8s.io/EndpointSlice': ['addressType'],
  'networking.k8s.io/IngressClass': ['spec.controller'],
  'networking.k8s.io/IPAddress': ['spec.parentRef'],
  'node.k8s.io/RuntimeClass': ['handler'],
  'rbac.authorization.k8s.io/ClusterRoleBinding': ['roleRef'],
  'rbac.authorization.k8s.io/RoleBinding': ['roleRef'],
  'scheduling.k8s.io/PriorityClass': ['preemptionPolicy'],
  'storage.k8s.io/CSIDriver': ['spec.attachRequired', 'spec.volumeLifecycleModes'],
  'storage.k8s.io/StorageClass': [
    'parameters',
    'provisioner',
    'reclaimPolicy',
    'volumeBindingMode',
  ],
  'storage.k8s.io/VolumeAttachment': ['spec'],
}

const RULES: Readonly<Record<string, UpdateRule>> = {
  '/ConfigMap': immutableDataProblems,
  '/Secret': immutableDataProblems,
  '/Node': nodeUpdateProblems,
  '/PersistentVolume': volumeUpdateProblems,
  '/PersistentVolumeClaim': claimUpdateProblems,
  '/Pod': podUpdateProblems,
  '/Service': serviceUpdateProblems,
  'batch/Job': (job, live) => [...templateProblems(job, live), ...completionsProblems(job, live)],
  'scheduling.k8s.io/PriorityClass': (object, live) =>
    object['value'] === live['value']
      ? []
      : [forbidden('value', 'may not be changed in an update.')],
}

/** Validates the change from `live` to `object`. */
export function updateProblems(
  { group, kind }: Kind,
  object: JsonObject,
  live: JsonObject,
  subresource: string,
): readonly Problem[] {
  // These two change fields of a pod that are otherwise immutable.
  if (subresource === 'ephemeralcontainers') return ephemeralUpdateProblems(object, live)
  if (subresource === 'resize') return resizeProblems(object, live)
  const name = `${group}/${kind}`
  const kept = (IMMUTABLE[name] ?? []).flatMap((path) => {
    const value = valueAt(object, path)
    if (isDeepStrictEqual(value, valueAt(live, path))) return []
    return [invalidValue(path, value, 'field is immutable')]
  })
  return [...kept, ...(RULES[name]?.(object, live) ?? [])]
}

function valueAt(object: JsonObject, path: string): JsonValue | undefined {
  let value: JsonValue | undefined = object
  for (const step of path.split('.')) value = isObject(value) ? value[step] : undefined
  return value
}

/** With `immutable: true`, neither the data nor that flag can change. */
function immutableDataProblems(object: JsonObject, live: JsonObject): readonly Problem[] {
  if (live['immutable'] !== true) return []
  return ['immutable', 'data', 'binaryData']
    .filter((name) => !isDeepStrictEqual(object[name], live[name]))
    .map((name) => forbidden(name, 'field is immutable when `immutable` is set'))
}

/** A Job's template is immutable, except for its placement while the Job has never been resumed. */
function templateProblems(job: JsonObject, live: JsonObject): readonly Problem[] {
  const isQueued = valueAt(live, 'spec.suspend') === true && !valueAt(live, 'status.startTime')
  const templateOf = (one: JsonObject): JsonObject => partOf(partOf(one, 'spec'), 'template')
  const fixed = (one: JsonObject): JsonObject => {
    if (!isQueued) return templateOf(one)
    const spec = partOf(templateOf(one), 'spec')
    return withFields(spec, {
      affinity: withFields(partOf(spec, 'affinity'), { nodeAffinity: undefined }),
      nodeSelector: undefined,
      tolerations: undefined,
      schedulingGates: undefined,
    })
  }
  if (isDeepStrictEqual(fixed(job), fixed(live))) return []
  return [invalidValue('spec.template', templateOf(job), 'field is immutable')]
}

/** `completions` may change only in an indexed Job, and only to equal `parallelism`. */
function completionsProblems(job: JsonObject, live: JsonObject): readonly Problem[] {
  const { completions, parallelism, completionMode } = partOf(job, 'spec')
  if (isDeepStrictEqual(completions, partOf(live, 'spec')['completions'])) return []
  if (completionMode === 'Indexed' && completions === parallelism) return []
  return [invalidValue('spec.completions', completions, 'field is immutable')]
}
