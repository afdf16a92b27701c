import { isDeepStrictEqual } from 'node:util'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { withDefaults } from '../../api/defaults.ts'
import { partOf } from '../../api/json.ts'
import type { Kind } from '../../api/kinds.ts'
import { metadataOf, withMetadata } from '../../api/metadata.ts'
import { continued, newborn, written, type Origin } from './prepare-for-create.ts'

/** Built-in kinds whose changes Kubernetes counts. */
const COUNTED: ReadonlySet<string> = new Set([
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

/** What only a server knows of a new object. */
export interface Birth extends Origin {
  readonly uid: string
  /** RFC 3339, in seconds. */
  readonly time: string
}

/** A new object as it is stored. */
export function prepareNew(kind: Kind, object: JsonObject, birth: Birth): JsonObject {
  return finishNew(kind, draftNew(kind, object, birth), birth)
}

/** A new object as its writer has it: with defaults, and with what clients may not say left out. */
export function draftNew(kind: Kind, object: JsonObject, { uid, time }: Birth): JsonObject {
  const named = withMetadata(object, {
    uid,
    creationTimestamp: time,
    generation: hasGeneration(kind) ? 1 : undefined,
    resourceVersion: undefined,
    selfLink: undefined,
    deletionTimestamp: undefined,
    deletionGracePeriodSeconds: undefined,
  })
  // A node registers itself with what it has.
  const isWhole = !hasStatus(kind) || nameOf(kind) === 'v1/Node'
  return complete(kind, isWhole ? named : without(named, 'status'))
}

/** A draft with what the server adds to it, which no writer owns. */
export function finishNew(kind: Kind, draft: JsonObject, origin: Origin): JsonObject {
  const finish = newborn[nameOf(kind)]
  return finish === undefined ? draft : complete(kind, finish(draft, origin))
}

/**
 * The next version of an object. A write of the whole leaves the status, one of the status all
 * else; what the server keeps is never a client's to change.
 */
export function prepareNext(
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
  const part = complete(kind, parted(kind, live, named, subresource))
  const continues = subresource === '' ? continued[nameOf(kind)] : undefined
  const whole =
    continues === undefined ? part : canonicalObject(kind.schema(), continues(part, live))
  const generation = Number(kept['generation'] ?? 0)
  if (generation === 0 || isDeepStrictEqual(wanted(kind, live), wanted(kind, whole))) return whole
  return withMetadata(whole, { generation: generation + 1 })
}

/** What of the next version comes from its writer, and what stays. */
function parted(kind: Kind, live: JsonObject, next: JsonObject, subresource: string): JsonObject {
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
 * What of an applied configuration is heard where it is sent: nobody comes to own what he cannot
 * write there, as the status in what was read and is applied again.
 */
export function heardPart(kind: Kind, config: JsonObject, subresource: string): JsonObject {
  if (subresource === 'status' || subresource === 'approval') return without(config, 'spec')
  return hasStatus(kind) ? without(config, 'status') : config
}

/** The object with a field as another one has it, or without it. */
function withPart(object: JsonObject, name: string, from: JsonObject): JsonObject {
  const value = from[name]
  return value === undefined ? without(object, name) : { ...object, [name]: value }
}

/** What somebody wants of the object: all but how it is named and how it stands. */
function wanted(kind: Kind, object: JsonObject): JsonObject {
  const { metadata: _, ...rest } = object
  return isCustom(kind) && !hasStatus(kind) ? rest : without(rest, 'status')
}

function complete(kind: Kind, object: JsonObject): JsonObject {
  const type = kind.schema()
  const whole = written[nameOf(kind)]?.(object) ?? object
  return canonicalObject(type, withDefaults(type, canonicalObject(type, whole)))
}

function nameOf({ apiVersion, kind }: Kind): string {
  return `${apiVersion}/${kind}`
}

function hasStatus({ subresources }: Kind): boolean {
  return subresources.some(({ name }) => name === 'status')
}

function hasGeneration(kind: Kind): boolean {
  return isCustom(kind) || COUNTED.has(kind.kind)
}

function isCustom(kind: Kind): boolean {
  return 'definition' in kind
}

function without(object: JsonObject, name: string): JsonObject {
  const rest: { [key: string]: JsonValue } = { ...object }
  delete rest[name]
  return rest
}
