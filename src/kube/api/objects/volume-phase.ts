// The named phases of a local volume. Each VolumePlacement is in exactly one. Pure.
import { isSettled, reportOf, standbyOf } from './volume-placement.ts'
import type { NextEpoch, Recall, VolumePlacement } from './volume-placement.ts'
import { revisionOf } from './volume-version.ts'

/**
 * A restore raises the store's revision by this much, to pass all that were given out after the
 * backup. So an object shows at its next write that it has been restored.
 */
export const RESTORE_BUMP = 1_000_000_000

export type VolumePhase =
  /** The primary makes the files of a new epoch. No other node gives up anything meanwhile. */
  | { readonly name: 'opening' }
  /** The primary's disk lacks the files, so no pod can run there. */
  | { readonly name: 'missing' }
  /** Pods may use the files. */
  | { readonly name: 'serving' }
  /** The lease has run out, so the primary's fence has stopped the pods. */
  | { readonly name: 'fenced'; readonly replica: string }
  /** The pods are evicted for a move, a rewind or a restore. */
  | { readonly name: 'stopping'; readonly next: NextEpoch }
  /** No pod has the files, and the next epoch has all that it needs. */
  | { readonly name: 'sealed'; readonly next: NextEpoch }
  /** The spec may be older than the disks. No node changes its disk, and no pod starts. */
  | { readonly name: 'recovering' }
  /** The volume is deleted. */
  | { readonly name: 'erasing' }

export function phaseOf(placement: VolumePlacement): VolumePhase {
  const { holder, epoch, next, isErased } = placement.spec
  if (isErased === true) return { name: 'erasing' }
  if (isRecovering(placement)) return { name: 'recovering' }
  const own = reportOf(placement, holder)
  const replica = standbyOf(placement)
  if (replica !== undefined && reportOf(placement, replica).expired === own.term) {
    return { name: 'fenced', replica }
  }
  if (!isSettled(placement)) {
    // An agent of Keelson 0.4 says it only by its problem, and so does a disk that cannot be read.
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
  if (spec.isRecovering === true || isRestoredAt(placement, storeRevisionOf(placement))) return true
  return Object.keys(status?.nodes ?? {}).some((node) => recallOf(placement, node) !== undefined)
}

/** Whether a revision of the store shows that it was restored after the spec was last confirmed. */
export function isRestoredAt({ spec }: VolumePlacement, revision: number): boolean {
  // Keelson 0.4 confirms no spec, so its control plane could not end a recovery either.
  if (spec.revision === undefined) return false
  return revision - Math.max(spec.revision, revisionOf(spec.epoch)) >= RESTORE_BUMP
}

/** A node's recall, unless a recovery has ended since, or it was itself restored from a backup. */
export function recallOf(placement: VolumePlacement, node: string | undefined): Recall | undefined {
  const { recall } = reportOf(placement, node)
  if (recall === undefined || !(recall.revision > (placement.spec.revision ?? 0))) return undefined
  const age = storeRevisionOf(placement) - recall.revision
  return age >= 0 && age < RESTORE_BUMP ? recall : undefined
}

/** The store's revision at the placement's last write. */
export function storeRevisionOf({ metadata }: VolumePlacement): number {
  return Number(metadata.resourceVersion)
}
