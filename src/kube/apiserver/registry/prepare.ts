import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { withDefaults } from '../../api/defaults.ts'
import { partOf } from '../../api/json.ts'
import type { Kind } from '../../api/kinds.ts'
import { metadataOf, withMetadata } from '../../api/metadata.ts'
import { onCreate, onUpdate, onWrite, type AdmissionInfo } from './prepare-for-create.ts'

/** The built-in kinds that have `metadata.generation`. */
const WITH_GENERATION: ReadonlySet<string> = new Set([
  'CronJob',
  'CustomResourceDefinition',
  'DaemonSet',
  'Deployment',
  'DeviceClass',
  'DeviceTaintRule',
  'EndpointSlice',
  'Eviction',
  'EvictionRequest',
  'FlowSchema',
  'HorizontalPodAutoscaler',
  'Ingress',
  'IngressClass',
  'Job',
  'MutatingAdmissionPolicy',
  'MutatingAdmissionPolicyBinding',
  'MutatingWebhookConfiguration',
  'NetworkPolicy',
  'Pod',
  'PodDisruptionBudget',
  'PodTemplate',
  'PriorityClass',
  'PriorityLevelConfiguration',
  'ReplicaSet',
  'ReplicationController',
  'ResourceSlice',
  'StatefulSet',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
  'ValidatingWebhookConfiguration',
])

/** The server-assigned data of a new object. */
export interface CreateInfo extends AdmissionInfo {
  readonly uid: string
  /** RFC 3339, in seconds. */
  readonly time: string
}

/** Prepares a new object for storage. */
export function prepareForCreate(kind: Kind, object: JsonObject, info: CreateInfo): JsonObject {
  return finishCreate(kind, draftForCreate(kind, object, info), info)
}

/** The client's part of a new object: defaulted, with the fields that clients cannot set reset. */
export function draftForCreate(
  kind: Kind,
  object: JsonObject,
  { uid, time }: CreateInfo,
): JsonObject {
  const named = withMetadata(object, {
    uid,
    creationTimestamp: time,
    generation: hasGeneration(kind) ? 1 : undefined,
    resourceVersion: undefined,
    selfLink: undefined,
    deletionTimestamp: undefined,
    deletionGracePeriodSeconds: undefined,
  })
  // A node registers itself with its status.
  const isWhole = !hasStatus(kind) || nameOf(kind) === 'v1/Node'
  return complete(kind, isWhole ? named : without(named, 'status'))
}

/** Adds the server-set fields to a draft. No field manager owns them. */
export function finishCreate(kind: Kind, draft: JsonObject, admission: AdmissionInfo): JsonObject {
  const finish = onCreate[nameOf(kind)]
  return finish === undefined ? draft : complete(kind, finish(draft, admission))
}

/**
 * Prepares an update for storage. A write to the main resource keeps the status, and a write to
 * `status` keeps the spec. Server-owned metadata is always kept.
 */
export function prepareForUpdate(
  kind: Kind,
  live: JsonObject,
  next: JsonObject,
  subresource: string,
): JsonObject {
  const kept = metadataOf(live)
  const named = withMetadata(next, {
    name: kept['name'],
    namespace: kept['namespace'],
    uid: kept['uid'],
    creationTimestamp: kept['creationTimestamp'],
    deletionTimestamp: kept['deletionTimestamp'],
    deletionGracePeriodSeconds: kept['deletionGracePeriodSeconds'],
    generation: kept['generation'],
    resourceVersion: kept['resourceVersion'],
    selfLink: undefined,
  })
  const part = complete(kind, writablePart(kind, live, named, subresource))
  const continues = subresource === '' ? onUpdate[nameOf(kind)] : undefined
  const whole =
    continues === undefined ? part : canonicalObject(kind.schema(), continues(part, live))
  const generation = Number(kept['generation'] ?? 0)
  if (generation === 0 || isDeepStrictEqual(desiredState(kind, live), desiredState(kind, whole)))
    return whole
  return withMetadata(whole, { generation: generation + 1 })
}

/** Takes from `next` what the subresource may change, and the rest from `live`. */
function writablePart(
  kind: Kind,
  live: JsonObject,
  next: JsonObject,
  subresource: string,
): JsonObject {
  if (subresource === 'status') {
    return withPart({ ...live, metadata: metadataOf(next) }, 'status', next)
  }
  if (subresource === 'approval') {
    const status = withPart(partOf(live, 'status'), 'conditions', partOf(next, 'status'))
    return { ...live, metadata: metadataOf(next), status }
  }
  if (subresource === 'finalize') return withPart(live, 'spec', next)
  const isWhole = subresource === 'binding' || !hasStatus(kind)
  return isWhole ? next : withPart(next, 'status', live)
}

/**
 * Drops the parts of an applied configuration that the endpoint ignores. Otherwise a client that
 * applies an object it has read would own its status.
 */
export function applicablePart(kind: Kind, config: JsonObject, subresource: string): JsonObject {
  if (subresource === 'status' || subresource === 'approval') return without(config, 'spec')
  return hasStatus(kind) ? without(config, 'status') : config
}

/** Copies a field from another object, or removes it if that has none. */
function withPart(object: JsonObject, name: string, from: JsonObject): JsonObject {
  const value = from[name]
  return value === undefined ? without(object, name) : { ...object, [name]: value }
}

/** The desired state, whose changes raise `generation`: the object without metadata and status. */
function desiredState(kind: Kind, object: JsonObject): JsonObject {
  const { metadata: _, ...rest } = object
  return isCustom(kind) && !hasStatus(kind) ? rest : without(rest, 'status')
}

function complete(kind: Kind, object: JsonObject): JsonObject {
  const type = kind.schema()
  const whole = onWrite[nameOf(kind)]?.(object) ?? object
  return canonicalObject(type, withDefaults(type, canonicalObject(type, whole)))
}

function nameOf({ apiVersion, kind }: Kind): string {
  return `${apiVersion}/${kind}`
}

function hasStatus({ subresources }: Kind): boolean {
  return subresources.some(({ name }) => name === 'status')
}

function hasGeneration(kind: Kind): boolean {
  return isCustom(kind) || WITH_GENERATION.has(kind.kind)
}

function isCustom(kind: Kind): boolean {
  return 'definition' in kind
}

function without(object: JsonObject, name: string): JsonObject {
  const rest: { [key: string]: JsonValue } = { ...object }
  delete rest[name]
  return rest
}
