// Objects that have owners: which of them a controller makes again, and which owners the others get
// back. An owner that is created again has a new uid, so owners are known by kind and name. Pure.
import type { OwnerReference } from '../../api/generated/meta.ts'
import { builtInKinds } from '../../api/kinds.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isDeleting, type KubeObject } from '../../api/objects/resource.ts'
import { isOwned, manifestOf, typeOf } from './declared.ts'
import { isController } from './managers.ts'
import {
  labelOf,
  stepTo,
  type RewindDecision,
  type RewindNote,
  type PastAndLiveObject,
} from './step.ts'
import { isEphemeral, CLAIM } from './volumes.ts'

/** By the kind of an object, the kinds of the owners whose built-in controllers make it. */
const MAKERS: Readonly<Record<string, readonly string[]>> = {
  Pod: ['ReplicaSet', 'ReplicationController', 'StatefulSet', 'DaemonSet', 'Job', 'Node'],
  ReplicaSet: ['Deployment'],
  ControllerRevision: ['StatefulSet', 'DaemonSet'],
  Job: ['CronJob'],
  EndpointSlice: ['Service', 'Endpoints'],
}

/** An operator would make these again with other content, such as a new password. */
const HOLDS_CONTENT = new Set(['v1 Secret', 'v1 ConfigMap', 'v1 Namespace'])

/** What makes an object again. Undefined for an object without an owner, and for a claim. */
export function makerOf(object: KubeObject): 'builtIn' | 'operator' | 'none' | undefined {
  if (!isOwned(object) || typeOf(object) === CLAIM) return undefined
  const { managedFields = [], ownerReferences = [] } = object.metadata
  const isDerived = ownerReferences.some(({ kind }) => MAKERS[object.kind]?.includes(kind))
  // An operator's write to `status` says nothing about who has made the object.
  const writers = managedFields.filter(({ subresource }) => subresource !== 'status')
  if (isDerived || (writers.length > 0 && writers.every(isController))) return 'builtIn'
  const controller = controllerOf(object)
  if (controller === undefined || holdsContent(object)) return 'none'
  return builtInKinds().some((kind) => typeOf(kind) === typeOf(controller)) ? 'none' : 'operator'
}

export function holdsContent(object: KubeObject): boolean {
  return HOLDS_CONTENT.has(typeOf(object))
}

/** Whether the past object was deleted, whether or not another has its name now. */
export function isGone({ past, live }: PastAndLiveObject): boolean {
  return past !== undefined && past.metadata.uid !== live?.metadata.uid
}

/** `cluster/db`. */
export function ownerLabel({ kind, name }: OwnerReference): string {
  return `${kind.toLowerCase()}/${name}`
}

/** Whether two references mean one object, in any version and incarnation. */
export function isSameOwner(
  a: Pick<OwnerReference, 'apiVersion' | 'kind' | 'name'>,
  b: Pick<OwnerReference, 'apiVersion' | 'kind' | 'name'>,
): boolean {
  const groupOf = (apiVersion: string): string => apiVersion.replace(/[^/]*$/, '')
  return a.kind === b.kind && a.name === b.name && groupOf(a.apiVersion) === groupOf(b.apiVersion)
}

/** The owners of a deleted object that its successor lacks. It can have only one controller. */
export function lostOwners(pair: PastAndLiveObject): readonly OwnerReference[] {
  const { past, live } = pair
  if (past === undefined || !isGone(pair) || makerOf(past) === 'builtIn') return []
  if (typeOf(past) === CLAIM && isEphemeral(past)) return []
  return (past.metadata.ownerReferences ?? []).filter((owner) => {
    if (live === undefined) return true
    if (owner.controller && controllerOf(live) !== undefined) return false
    return !live.metadata.ownerReferences?.some((one) => isSameOwner(one, owner))
  })
}

/** What is known of the owners that a rewind's objects had. */
export interface RewindObjectOwnerFacts {
  /** Those that exist once the rewind is written. */
  readonly lasting: readonly KubeObject[]
  /** All objects of the rewind's past. Their own decisions say why one does not come back. */
  readonly past: readonly KubeObject[]
}

/** Adds to a decision the owners that its object gets back, and names those that it does not. */
export function withOwners(
  pair: PastAndLiveObject,
  decision: RewindDecision,
  owners: RewindObjectOwnerFacts,
): RewindDecision {
  const { past, live } = pair
  const lost = lostOwners(pair)
  if (past === undefined || lost.length === 0) return decision
  const isAmong = (objects: readonly KubeObject[], owner: OwnerReference): boolean =>
    objects.some((one) => isSameOwner({ ...one, name: one.metadata.name }, owner))
  const noteOn = (owner: OwnerReference, text: string): RewindNote => {
    const isKnown = isAmong(owners.lasting, owner) || isAmong(owners.past, owner)
    const note = { type: 'left', text: `${labelOf(pair)} ${text}` } as const
    return isKnown ? note : { ...note, isGap: true }
  }
  const own = decision.steps.find(({ resource }) => resource === pair.resource)
  if (own === undefined && makerOf(past) === 'operator') {
    const owner = controllerOf(past)
    if (owner === undefined || live !== undefined || isDeleting(past)) return decision
    const text = isAmong(owners.lasting, owner)
      ? `is left to the operator of its owner ${ownerLabel(owner)}`
      : `is not restored, and neither is its owner ${ownerLabel(owner)}`
    return { steps: [], notes: [noteOn(owner, text)] }
  }
  const found = lost.filter((owner) => isAmong(owners.lasting, owner))
  if (own === undefined) {
    // An earlier rewind was interrupted, or a restore has made the claim.
    if (live === undefined || isDeleting(live) || found.length === 0) return decision
    return { ...decision, steps: [{ ...stepTo(pair, manifestOf(live)), owners: found }] }
  }
  const missing = live === undefined ? lost.filter((owner) => !found.includes(owner)) : []
  return {
    steps: decision.steps.map((step) => (step === own ? { ...step, owners: found } : step)),
    notes: [
      ...decision.notes,
      ...missing.map((one) => noteOn(one, `comes back without its owner ${ownerLabel(one)}`)),
    ],
  }
}
