// The named phases of a local volume. Each VolumePlacement is in exactly one. Pure.
import { isSettled, reportOf, standbyOf } from './volume-placement.ts'
import type {
  PlannedVolumeChange,
  RecordedVolumeAssignment,
  VolumePlacement,
} from './volume-placement.ts'
import { revisionOf } from './volume-version.ts'
import { RESTORE_BUMP } from '../../../base/backups/restore-bump.ts'

export type ReplicatedVolumePhase =
  /** The primary makes the files of a new epoch. No other node gives up anything meanwhile. */
  | { readonly name: 'opening' }
  /** The primary's disk lacks the files, so no pod can run there. */
  | { readonly name: 'missing' }
  /** Pods may use the files. */
  | { readonly name: 'serving' }
  /** The lease has run out, so the primary's fence has stopped the pods. */
  | { readonly name: 'fenced'; readonly replica: string }
  /** The pods are evicted for a move, a rewind or a restore. */
  | { readonly name: 'stopping'; readonly next: PlannedVolumeChange }
  /** No pod has the files, and the next epoch has all that it needs. */
  | { readonly name: 'sealed'; readonly next: PlannedVolumeChange }
  /** The spec may be older than the disks. No node changes its disk, and no pod starts. */
  | { readonly name: 'recovering' }
  /** The volume is deleted. */
  | { readonly name: 'erasing' }

export function phaseOf(placement: VolumePlacement): ReplicatedVolumePhase {
  const { holder, epoch, next, isErased } = placement.spec
  if (isErased === true) return { name: 'erasing' }
  if (isRecovering(placement)) return { name: 'recovering' }
  const own = reportOf(placement, holder)
  const replica = standbyOf(placement)
  if (replica !== undefined && reportOf(placement, replica).expired === own.term) {
    return { name: 'fenced', replica }
  }
  if (!isSettled(placement)) {
    // A disk that cannot be read says it only by its problem.
    const isEmpty = own.has === undefined && own.problem !== undefined
    const isMissing = own.missing === undefined ? isEmpty : own.missing === epoch
    return { name: isMissing ? 'missing' : 'opening' }
  }
  if (next === undefined) return { name: 'serving' }
  return { name: own.sealed === next.epoch ? 'sealed' : 'stopping', next }
}

/** Whether the control plane, the placement's own revision or a node's disk doubts the spec. */
export function isRecovering(placement: VolumePlacement): boolean {
  const { spec, status } = placement
  if (spec.isRecovering === true) return true
  if (unrecordedRestore(placement, storeRevisionOf(placement)) !== undefined) return true
  return Object.keys(status?.nodes ?? {}).some((node) => recallOf(placement, node) !== undefined)
}

/** Whether the store was restored between the revisions `then` and `now`. */
export function isRestoredBetween(
  placement: VolumePlacement | undefined,
  then: number,
  now: number,
): boolean {
  return then <= (placement?.spec.restoredAt ?? -1) || hasJumped(then, now)
}

/** Whether two revisions are so far apart that a restore must lie between them. */
export function hasJumped(then: number, now: number): boolean {
  return now - then >= RESTORE_BUMP
}

/** The least revision of a restore since the spec was confirmed, if `revision` has jumped. */
export function unrecordedRestore({ spec }: VolumePlacement, revision: number): number | undefined {
  // A spec that Keelson 0.4 has stored has no revision until the placer adds one.
  if (spec.revision === undefined) return undefined
  const confirmed = Math.max(spec.revision, revisionOf(spec.epoch))
  return hasJumped(confirmed, revision) ? confirmed + RESTORE_BUMP : undefined
}

/** A node's recall, unless a recovery has ended since, or it was itself restored from a backup. */
export function recallOf(
  placement: VolumePlacement,
  node: string | undefined,
): RecordedVolumeAssignment | undefined {
  const { recall } = reportOf(placement, node)
  if (recall === undefined || !(recall.revision > (placement.spec.revision ?? 0))) return undefined
  const now = storeRevisionOf(placement)
  const isCurrent = recall.revision <= now && !isRestoredBetween(placement, recall.revision, now)
  return isCurrent ? recall : undefined
}

/** The store's revision at the placement's last write. */
export function storeRevisionOf({ metadata }: VolumePlacement): number {
  return Number(metadata.resourceVersion)
}
