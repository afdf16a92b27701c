import type { Job } from '../../api/generated/batch.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/generated/core.ts'
import { isSameJson } from '../../api/json.ts'
import { compareText, isDeleting, type KubeObject } from '../../api/objects/resource.ts'
import { declaredPart, isDeclared, isInEveryNamespace, isOwned } from './declared.ts'
import { manifestOf, rewound, typeOf } from './declared.ts'
import { holdsContent, isGone, makerOf, withOwners } from './dependents.ts'
import {
  labelOf,
  giveUp,
  leave,
  stepTo,
  type RewindDecision,
  type PastAndLiveObject,
  type RewindWrite,
} from './step.ts'
import { CLAIM, creationRisk, deletionRisk, dropsClaims, restoreClaim, VOLUME } from './volumes.ts'
import { isEphemeral, volumeManifest, withLiveBinding, type RewindStorageState } from './volumes.ts'

const NOTHING: RewindDecision = { steps: [], notes: [] }
const OWNER_CHANGED = 'keeps its new values, because it has an owner'

/** What pods need comes first, and other kinds follow. Deletions go last, in reverse. */
const ORDER = [
  'Namespace',
  'ResourceQuota',
  'LimitRange',
  'NetworkPolicy',
  'ServiceAccount',
  'Role',
  'RoleBinding',
  'Secret',
  'ConfigMap',
  'PersistentVolume',
  'PersistentVolumeClaim',
  'Service',
]

/** What a rewind depends on besides its objects and the storage. */
export interface RewindDecisionOptions {
  /** The present owners of deleted objects, also those outside the rewind. */
  readonly owners?: readonly KubeObject[] | undefined
  /** The files of the volumes go back too, so they need the passwords of that time. */
  readonly restoresFiles?: boolean | undefined
  /** The objects become a copy, which the deletion of the original's owner must not take along. */
  readonly isCopy?: boolean | undefined
}

/** The writes, in order, that make what no controller can make again as it was. */
export function decide(
  pairs: readonly PastAndLiveObject[],
  storage: RewindStorageState,
  { owners = [], restoresFiles = false, isCopy = false }: RewindDecisionOptions = {},
): RewindDecision {
  const own = pairs.map((pair) => ({ pair, decision: decideOne(pair, storage, restoresFiles) }))
  const shared = owners.filter(({ metadata }) => isCopy && !metadata.namespace)
  const present = [
    ...owners.filter((one) => !shared.includes(one)),
    ...pairs.flatMap(({ live }) => live ?? []),
  ]
  const created = own.flatMap(({ pair: { past, live }, decision }) => {
    return past && !live && decision.steps.length > 0 ? [past] : []
  })
  const known = {
    lasting: [...present.filter((object) => !isDeleting(object)), ...created],
    past: [...pairs.flatMap(({ past }) => past ?? []), ...shared],
  }
  const decisions = own.map(({ pair, decision }) => withOwners(pair, decision, known))
  const steps = decisions.flatMap((one) => one.steps).sort(inOrder)
  const deletions = steps.filter(({ wanted }) => wanted === undefined).reverse()
  return {
    steps: [...steps.filter(({ wanted }) => wanted !== undefined), ...deletions],
    notes: decisions.flatMap((one) => one.notes),
  }
}

/** Whether a rewind concerns itself with an object. A claim leads to data, whoever has made it. */
export function isRewindable(object: KubeObject): boolean {
  if (typeOf(object) === CLAIM) return !isEphemeral(object)
  return isDeclared(object) || typeOf(object) === VOLUME
}

function decideOne(
  pair: PastAndLiveObject,
  storage: RewindStorageState,
  restoresFiles: boolean,
): RewindDecision {
  const { past, live } = pair
  // A claim in deletion keeps its data for as long as a pod mounts it.
  if (past && isDeleting(past) && !(isGone(pair) && typeOf(past) === CLAIM)) return NOTHING
  const isRestored = past !== undefined && isIrreplaceable(pair, past, restoresFiles)
  const isConcerned = [past, live].some((object) => object !== undefined && isRewindable(object))
  if (!isRestored && !isConcerned) return hasNewValues(pair) ? leave(pair, OWNER_CHANGED) : NOTHING
  if (live === undefined) return past === undefined ? NOTHING : restore(pair, past, storage)
  if (past === undefined) return remove(pair, live, storage)
  if (isDeleting(live)) return giveUp(pair, 'is being deleted; rewind again when it is gone')
  return revert(pair, past, live, storage, isRestored)
}

/** An owner that has rotated a password has changed it in its data too, and that data stays. */
function isIrreplaceable(
  pair: PastAndLiveObject,
  past: KubeObject,
  restoresFiles: boolean,
): boolean {
  return makerOf(past) === 'none' && (isGone(pair) || (restoresFiles && holdsContent(past)))
}

function hasNewValues({ past, live }: PastAndLiveObject): boolean {
  if (!past || !live || typeOf(past) !== 'v1 Secret' || makerOf(past) !== 'none') return false
  return !isSameJson(manifestOf(past)['data'] ?? {}, manifestOf(live)['data'] ?? {})
}

function restore(
  pair: PastAndLiveObject,
  past: KubeObject,
  storage: RewindStorageState,
): RewindDecision {
  const type = typeOf(past)
  if (type === CLAIM) return restoreClaim(pair, past as PersistentVolumeClaim, storage)
  if (hasFinished(past)) return leave(pair, 'had finished, and is not run again')
  const risk = creationRisk(past, storage)
  if (risk !== undefined) return giveUp(pair, `is not restored: ${risk}`)
  const manifest = type === VOLUME ? volumeManifest(past as PersistentVolume) : declaredPart(past)
  return { steps: [stepTo(pair, manifest)], notes: [] }
}

function remove(
  pair: PastAndLiveObject,
  live: KubeObject,
  storage: RewindStorageState,
): RewindDecision {
  if (isDeleting(live) || isInEveryNamespace(live)) return NOTHING
  if (typeOf(live) === CLAIM && !isDeclared(live)) return NOTHING
  const risk = deletionRisk(live, storage)
  if (risk !== undefined) return leave(pair, `did not exist then, but stays: ${risk}`)
  return { steps: [stepTo(pair, undefined)], notes: [] }
}

function revert(
  pair: PastAndLiveObject,
  past: KubeObject,
  live: KubeObject,
  storage: RewindStorageState,
  isRestored: boolean,
): RewindDecision {
  const wanted = withLiveBinding(live, rewound(past, live))
  if (dropsClaims(live, wanted)) {
    return giveUp(pair, 'stays as it is: with fewer pods it would delete their claims')
  }
  const isOwners = !isRestored && isOwned(live) && isOwned(past)
  const isKept = isOwners || isSameJson(wanted, manifestOf(live))
  const steps = isKept ? [] : [stepTo(pair, wanted)]
  const was = volumeNameOf(past)
  if (was === undefined || was === volumeNameOf(live)) return { steps, notes: [] }
  const old = storage.volumes.get(was)
  const isFree = old !== 'gone' && old?.status.phase === 'Released' && !isDeleting(old)
  const advice = isFree
    ? "; to get that volume back, stop the claim's pods, delete the claim, " +
      'and rewind to this revision'
    : ''
  const text =
    `${labelOf(pair)} was deleted and created again, ` +
    `and does not go back to the volume ${was}${advice}`
  return { steps, notes: [{ type: 'lost', text }] }
}

/** The volume of a claim; undefined for any other object. */
export function volumeNameOf(object: KubeObject | undefined): string | undefined {
  const isClaim = object !== undefined && typeOf(object) === CLAIM
  return isClaim ? (object as PersistentVolumeClaim).spec.volumeName : undefined
}

function hasFinished(object: KubeObject): boolean {
  switch (typeOf(object)) {
    case 'v1 Pod':
      return ['Succeeded', 'Failed'].includes((object as Pod).status.phase ?? '')
    case 'batch/v1 Job':
      return ((object as Job).status.conditions ?? []).some(
        ({ type, status }) => status === 'True' && (type === 'Complete' || type === 'Failed'),
      )
    default:
      return false
  }
}

function inOrder(a: RewindWrite, b: RewindWrite): number {
  const rankOf = ({ resource: { kind } }: RewindWrite): number =>
    ORDER.includes(kind) ? ORDER.indexOf(kind) : ORDER.length
  // An operator that finds its object first would make the dependents itself.
  const byOwners = Number(!a.owners?.length) - Number(!b.owners?.length)
  return rankOf(a) - rankOf(b) || byOwners || compareText(labelOf(a), labelOf(b))
}
