import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import type { PodSpec } from '../../api/generated/core.ts'
import {
  entryOf,
  isObject,
  objectsOf,
  partOf,
  textIn,
  textsOf,
  withFields,
} from '../../api/json.ts'
import { metadataOf } from '../../api/metadata.ts'
import { podRequests } from '../../api/objects/requests.ts'
import { formatQuantity, NANO, nanoOf } from '../../api/quantity.ts'
import { withPodCondition } from './pod-conditions.ts'

const GATED = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'SchedulingGated',
  message: 'Scheduling is blocked due to non-empty scheduling gates',
}
/** Followed by a container's name, this is the annotation that `appArmorProfile` replaces. */
export const APP_ARMOR_PREFIX = 'container.apparmor.security.beta.kubernetes.io/'
const APP_ARMOR_PROFILES: Readonly<Record<string, JsonObject>> = {
  'runtime/default': { type: 'RuntimeDefault' },
  unconfined: { type: 'Unconfined' },
}
const OPERATORS = { matchLabelKeys: 'In', mismatchLabelKeys: 'NotIn' }

/** Gives an admitted pod its first status, and resolves the label keys in its selectors. */
export function newPod(draft: JsonObject): JsonObject {
  const metadata = metadataOf(draft)
  const spec = { ...partOf(draft, 'spec') }
  for (const field of ['affinity', 'topologySpreadConstraints']) {
    const value = spec[field]
    if (value !== undefined) spec[field] = withLabelKeys(value, partOf(metadata, 'labels'))
  }
  if (isObject(spec['resources'])) spec['resources'] = withPodRequests(spec)
  const { annotations } = metadata
  for (const list of ['containers', 'initContainers']) {
    if (isObject(annotations) && list in spec)
      spec[list] = objectsOf(spec[list]).map((one) => withAppArmor(one, annotations))
  }
  const pod = withFields(draft, { spec, status: { phase: 'Pending', qosClass: qosClass(spec) } })
  if (objectsOf(spec['schedulingGates']).length === 0) return pod
  return withPodCondition(pod, GATED, textIn(metadata, 'creationTimestamp'))
}

/** The requests of a pod with its own limits default to its containers', or else to the limits. */
function withPodRequests(spec: JsonObject): JsonObject {
  const resources = partOf(spec, 'resources')
  if (!isObject(resources['limits'])) return resources
  const requests = { ...resources['limits'] }
  const summed = podRequests(
    withFields(spec, { resources: undefined, overhead: undefined }) as unknown as PodSpec,
  )
  const cpu = summed.get('cpu')
  const memory = summed.get('memory')
  if (cpu) requests['cpu'] = formatQuantity({ nano: (BigInt(cpu) * NANO) / 1000n, form: 'decimal' })
  if (memory) requests['memory'] = formatQuantity({ nano: BigInt(memory) * NANO, form: 'binary' })
  return { ...resources, requests: { ...requests, ...partOf(resources, 'requests') } }
}

/** Turns a container's deprecated AppArmor annotation into its field. */
function withAppArmor(container: JsonObject, annotations: JsonObject): JsonObject {
  const named = textIn(annotations, APP_ARMOR_PREFIX + textIn(container, 'name'))
  const appArmorProfile = named.startsWith('localhost/')
    ? { type: 'Localhost', localhostProfile: named.slice('localhost/'.length) }
    : entryOf(APP_ARMOR_PROFILES, named)
  if (appArmorProfile === undefined) return container
  const securityContext = { appArmorProfile, ...partOf(container, 'securityContext') }
  return { ...container, securityContext }
}

/** Adds the pod's values of `matchLabelKeys` and `mismatchLabelKeys` to their selector. */
function withLabelKeys(value: JsonValue, labels: JsonObject): JsonValue {
  if (Array.isArray(value)) return value.map((item: JsonValue) => withLabelKeys(item, labels))
  if (!isObject(value)) return value
  const { labelSelector } = value
  if (!isObject(labelSelector)) {
    const parts = Object.entries(value).map(([name, part]) => [name, withLabelKeys(part, labels)])
    return Object.fromEntries(parts) as JsonObject
  }
  const added = Object.entries(OPERATORS).flatMap(([field, operator]) =>
    textsOf(value[field]).flatMap((key) => {
      const label = entryOf(labels, key)
      return label === undefined ? [] : [{ key, operator, values: [label] }]
    }),
  )
  const matchExpressions = [...objectsOf(labelSelector['matchExpressions']), ...added]
  return { ...value, labelSelector: { ...labelSelector, matchExpressions } }
}

/**
 * A pod's QoS class. Only CPU and memory count, and zero counts as unset. The pod's own resources
 * come first.
 */
export function qosClass(spec: JsonObject): string {
  const containers = [...objectsOf(spec['containers']), ...objectsOf(spec['initContainers'])]
  const owners = Object.keys(partOf(spec, 'resources')).length > 0 ? [spec] : containers
  const amounts = owners.flatMap((owner) => {
    const resources = partOf(owner, 'resources')
    return ['cpu', 'memory'].map((name) => {
      const limit = partOf(resources, 'limits')[name] ?? '0'
      return { limit: nanoOf(limit), request: nanoOf(partOf(resources, 'requests')[name] ?? limit) }
    })
  })
  if (amounts.every(({ limit, request }) => limit === 0n && request === 0n)) return 'BestEffort'
  const isGuaranteed = amounts.every(({ limit, request }) => limit > 0n && request === limit)
  return isGuaranteed ? 'Guaranteed' : 'Burstable'
}
