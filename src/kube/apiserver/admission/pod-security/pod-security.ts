import type { JsonObject } from '../../../../proto/index.ts'
import type { PodTemplateSpec } from '../../../api/generated/core.ts'
import { isObject, objectsOf, partOf, valueAt } from '../../../api/json.ts'
import { metadataOf } from '../../../api/metadata.ts'
import {
  defaultLevelIn,
  ENFORCE_LABEL,
  POD_SECURITY_AT,
} from '../../../api/objects/settings/pod-security.ts'
import type { ObjectLabels } from '../../../api/objects/selectors.ts'
import { invalid, resourceName, type ApiErrorCause } from '../../api-error.ts'
import {
  refusal,
  type AdmissionPlugin,
  type AdmissionAttributes,
  type AdmissionObjectReader,
} from '../plugin.ts'
import { existingPodWarnings } from './existing-pods.ts'
import {
  mayBeStricter,
  policyOf,
  PREFIX,
  standardText,
  violationsOf,
  type PodSecurityNamespacePolicy,
  type PodSecurityLevelVersion,
} from './policy.ts'

/** Where each workload has its pod template. */
export const TEMPLATES: ReadonlyMap<string, string> = new Map([
  ['podtemplates', 'template'],
  ['replicationcontrollers', 'spec.template'],
  ['replicasets.apps', 'spec.template'],
  ['deployments.apps', 'spec.template'],
  ['statefulsets.apps', 'spec.template'],
  ['daemonsets.apps', 'spec.template'],
  ['jobs.batch', 'spec.template'],
  ['cronjobs.batch', 'spec.jobTemplate.spec.template'],
])
const DEFAULT_LEVEL = `configmaps/${POD_SECURITY_AT.namespace}/${POD_SECURITY_AT.name}`
const POD_PARTS = new Set(['', 'ephemeralcontainers', 'resize'])

/** The cache gives every pod of a namespace the same object, so its labels are read once. */
const policies = new WeakMap<JsonObject, PodSecurityNamespacePolicy>()

/** Holds pods to the level of the Pod Security Standards that their namespace's labels name. */
export const podSecurity: AdmissionPlugin = {
  name: 'PodSecurity',
  reads: ['namespaces/', DEFAULT_LEVEL],
  handles({ operation, kind, subresource }) {
    if (operation !== 'CREATE' && operation !== 'UPDATE') return false
    const resource = resourceName(kind)
    if (resource === 'pods') return POD_PARTS.has(subresource)
    return subresource === '' && (resource === 'namespaces' || TEMPLATES.has(resource))
  },

  async validate(attributes, lookup) {
    const { kind, namespace, object } = attributes
    if (kind.plural === 'namespaces') return checkNamespace(attributes, lookup)
    const policy = await policyFor(namespace, lookup)
    const path = TEMPLATES.get(resourceName(kind))
    if (path === undefined) return checkPod(attributes, policy)
    // A workload is never refused: its pods are, and may differ after mutating admission.
    const template = valueAt(object, path)
    if (!isObject(template)) return
    audit(attributes, policy, template)
    warn(attributes, policy, template)
  },
}

async function policyFor(
  name: string,
  lookup: AdmissionObjectReader,
): Promise<PodSecurityNamespacePolicy> {
  const namespace = (await lookup.get(`namespaces/${name}`)) ?? {}
  // Most clusters lack the ConfigMap, and `get` would then read the store for each pod.
  const record = lookup
    .list(DEFAULT_LEVEL)
    .find((one) => partOf(one, 'metadata')['name'] === POD_SECURITY_AT.name)
  const level = defaultLevelIn(name, partOf(record ?? {}, 'data')['level'])
  if (level === 'privileged') return policyIn(namespace)
  return policyOf({
    [ENFORCE_LABEL]: level,
    ...(partOf(metadataOf(namespace), 'labels') as ObjectLabels),
  })
}

function checkPod(attributes: AdmissionAttributes, policy: PodSecurityNamespacePolicy): void {
  const { object: pod, oldObject, notes } = attributes
  // A pod that the level would now refuse can still get labels and lose finalizers.
  if (oldObject !== undefined && haveSameImages(pod, oldObject)) return
  notes.annotate(`${PREFIX}enforce-policy`, standardText(policy.enforce))
  audit(attributes, policy, pod)
  const found = findingOf(policy.enforce, pod)
  if (found !== undefined) throw refusal(attributes, `violates ${found}`)
  warn(attributes, policy, pod)
}

function audit(
  { notes }: AdmissionAttributes,
  policy: PodSecurityNamespacePolicy,
  pod: JsonObject,
): void {
  if (policy.problems.length > 0) {
    notes.annotate(`${PREFIX}error`, `Failed to parse policy: ${problemsText(policy.problems)}`)
  }
  const found = findingOf(policy.audit, pod)
  if (found !== undefined) notes.annotate(`${PREFIX}audit-violations`, `would violate ${found}`)
}

function warn(
  { notes }: AdmissionAttributes,
  policy: PodSecurityNamespacePolicy,
  pod: JsonObject,
): void {
  const found = findingOf(policy.warn, pod)
  if (found !== undefined) notes.warn(`would violate ${found}`)
}

function findingOf(standard: PodSecurityLevelVersion, pod: JsonObject): string | undefined {
  const violations = violationsOf(standard, pod as unknown as PodTemplateSpec)
  const text = violations.map(({ reason, detail }) => `${reason} (${detail})`).join(', ')
  return text === '' ? undefined : `PodSecurity "${standardText(standard)}": ${text}`
}

async function checkNamespace(
  attributes: AdmissionAttributes,
  { services }: AdmissionObjectReader,
): Promise<void> {
  const { kind, name, object, oldObject, notes } = attributes
  const { enforce, problems } = policyIn(object)
  const before = policyIn(oldObject ?? {})
  // Labels that were stored before they were checked do not block other changes.
  if (problems.length > 0 && problemsText(problems) !== problemsText(before.problems)) {
    throw invalid(kind, name, problems)
  }
  if (oldObject === undefined || !mayBeStricter(enforce, before.enforce)) return
  for (const text of await existingPodWarnings(services.main, name, enforce)) notes.warn(text)
}

function policyIn(namespace: JsonObject): PodSecurityNamespacePolicy {
  const policy =
    policies.get(namespace) ?? policyOf(partOf(metadataOf(namespace), 'labels') as ObjectLabels)
  policies.set(namespace, policy)
  return policy
}

function haveSameImages(pod: JsonObject, old: JsonObject): boolean {
  return pod['spec'] === old['spec'] || imagesOf(pod) === imagesOf(old)
}

/** Changes when a container gets another image, or an ephemeral one is added. */
function imagesOf(pod: JsonObject): string {
  const { containers, initContainers, ephemeralContainers } = partOf(pod, 'spec')
  const all = [containers, initContainers, ephemeralContainers].flatMap(objectsOf)
  return JSON.stringify(all.map(({ image }) => image))
}

function problemsText(problems: readonly ApiErrorCause[]): string {
  const text = problems.map(({ field, message }) => `${field}: ${message}`).join(', ')
  return problems.length > 1 ? `[${text}]` : text
}
