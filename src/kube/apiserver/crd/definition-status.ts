import type { JsonObject } from '../../../proto/index.ts'
import { isSameJson, objectsOf, partOf, textIn, textsOf, withFields } from '../../api/json.ts'
import { finalizersOf, metadataOf, withMetadata } from '../../api/metadata.ts'
import { approvalCondition } from './approval.ts'
import { hasPlaceholderBundle } from './conversion-rules.ts'

const CLEANUP = 'customresourcecleanup.apiextensions.k8s.io'
const RESOURCE_NAMES = ['plural', 'singular', 'shortNames']
const KIND_NAMES = ['kind', 'listKind']
const ACCEPTED = { status: 'True', reason: 'NoConflicts', message: 'no conflicts found' }
const NOT_ESTABLISHED = {
  status: 'False',
  reason: 'NotAccepted',
  message: 'not all names are accepted',
}
const INVALID_BUNDLE = {
  status: 'False',
  reason: 'InvalidCABundle',
  message: 'The conversion webhook CABundle is invalid',
}
const ESTABLISHED = {
  status: 'True',
  reason: 'InitialNamesAccepted',
  message: 'the initial names have been accepted',
}
const TERMINATING = {
  type: 'Terminating',
  status: 'True',
  reason: 'InstanceDeletionPending',
  message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
}

/**
 * The status of a CRD, given the accepted names of the others in its group. It gets each name that
 * is free, and is established for good once it has them all, and a valid `caBundle`.
 */
export function definitionStatus(
  definition: JsonObject,
  others: readonly JsonObject[],
  time: string,
): JsonObject {
  const { acceptedNames, verdict } = acceptNames(definition, others)
  const approval = approvalCondition(definition)
  const conditions = [
    ...(approval === undefined ? [] : [approval]),
    { type: 'NamesAccepted', ...verdict },
    { type: 'Established', ...establishment(definition, verdict === ACCEPTED) },
  ]
  const status = { ...partOf(definition, 'status'), acceptedNames }
  return conditions.reduce<JsonObject>((result, one) => withCondition(result, one, time), status)
}

function establishment(definition: JsonObject, hasNames: boolean): JsonObject {
  if (isEstablished(definition)) return ESTABLISHED
  if (!hasNames) return NOT_ESTABLISHED
  return hasPlaceholderBundle(definition) ? INVALID_BUNDLE : ESTABLISHED
}

export function isEstablished(definition: JsonObject): boolean {
  return establishedOf(definition) === 'True'
}

/** Of several conflicts the last is reported, as in Kubernetes. */
function acceptNames(
  definition: JsonObject,
  others: readonly JsonObject[],
): { readonly acceptedNames: JsonObject; readonly verdict: JsonObject } {
  const wanted = partOf(partOf(definition, 'spec'), 'names')
  const held = partOf(partOf(definition, 'status'), 'acceptedNames')
  let acceptedNames = wanted
  let verdict = ACCEPTED
  for (const fields of [RESOURCE_NAMES, KIND_NAMES]) {
    const taken = new Set(others.flatMap((names) => fields.flatMap((one) => namesIn(names, one))))
    for (const field of fields) {
      const own = namesIn(held, field)
      const used = namesIn(wanted, field).filter((name) => taken.has(name) && !own.includes(name))
      if (used.length === 0) continue
      const text = used.map((name) => `"${name}" is already in use`).join(', ')
      const reason = `${field.charAt(0).toUpperCase()}${field.slice(1)}Conflict`
      verdict = { status: 'False', reason, message: used.length > 1 ? `[${text}]` : text }
      acceptedNames = withFields(acceptedNames, { [field]: held[field] })
    }
  }
  return { acceptedNames, verdict }
}

function namesIn(names: JsonObject, field: string): readonly string[] {
  return field === 'shortNames' ? textsOf(names[field]) : [textIn(names, field)].filter(Boolean)
}

/** Sets a condition in a status. Its time changes only with its `status`. */
function withCondition(status: JsonObject, condition: JsonObject, time: string): JsonObject {
  const all = objectsOf(status['conditions'])
  const old = all.find(({ type }) => type === condition['type'])
  const isSame = isSameJson(old?.['status'], condition['status'])
  const next = { ...condition, lastTransitionTime: (isSame && old?.['lastTransitionTime']) || time }
  const conditions = old === undefined ? [...all, next] : all.map((c) => (c === old ? next : c))
  return { ...status, conditions }
}

function establishedOf(definition: JsonObject): string {
  const conditions = objectsOf(partOf(definition, 'status')['conditions'])
  return textIn(conditions.find(({ type }) => type === 'Established') ?? {}, 'status')
}

/**
 * Whether a CRD's kinds are served. One that has no conditions yet is, so that a crash before they
 * are written does no harm. So is one that terminates, so that all its objects can be deleted.
 */
export function isServedDefinition(definition: JsonObject): boolean {
  return establishedOf(definition) !== 'False' || 'deletionTimestamp' in metadataOf(definition)
}

/** Marks a CRD for deletion. The finalizer holds it until its custom resources are deleted. */
export function terminating(definition: JsonObject, time: string): JsonObject {
  const finalizers = [...new Set([...finalizersOf(definition), CLEANUP])]
  const status = withCondition(partOf(definition, 'status'), TERMINATING, time)
  return { ...withMetadata(definition, { deletionTimestamp: time, finalizers }), status }
}
