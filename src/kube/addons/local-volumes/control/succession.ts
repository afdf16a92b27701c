// Which node goes on when a primary is lost. Pure.
import type { RestorableVolumeBackup } from '../../../api/objects/volume-backup.ts'
import { phaseOf } from '../../../api/objects/volume-phase.ts'
import { candidatesOf, isSettled } from '../../../api/objects/volume-placement.ts'
import type { VolumeDataHolder, VolumePlacement } from '../../../api/objects/volume-placement.ts'
import { compareVersions, newestOf } from '../../../api/objects/volume-version.ts'
import type { VolumePlacementContext } from './situation-type.ts'

export type VolumeFailoverDecision =
  /** The primary may still write, or no other node has the volume. */
  | { readonly type: 'none' }
  | { readonly type: 'promote'; readonly candidate: VolumeDataHolder }
  /** The best candidate would pass over newer data, so only a user may promote it. */
  | {
      readonly type: 'backupIsNewer'
      readonly candidate: VolumeDataHolder
      readonly saved: RestorableVolumeBackup
    }
  | {
      readonly type: 'nodeIsAway'
      readonly candidate: VolumeDataHolder
      readonly newer: VolumeDataHolder
    }

const NONE: VolumeFailoverDecision = { type: 'none' }

export function successionOf(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): VolumeFailoverDecision {
  const { nodes, chosen, saved, wantsFailover } = situation
  const { holder, receiver } = placement.spec
  const phase = phaseOf(placement)
  const state = nodes.get(holder)?.state
  if (phase.name === 'erasing' || phase.name === 'recovering') return NONE
  const isLost = state === 'off' || phase.name === 'missing'
  // A primary that lacks the files of a restore or a rewind may still have those from before.
  const keepsOldFiles = phase.name === 'missing' && !isSettled(placement)
  const all = candidatesOf(placement).filter(({ node }) => {
    return (node !== holder || keepsOldFiles) && nodes.has(node) && nodes.get(node)?.state !== 'off'
  })
  const isReady = ({ node }: VolumeDataHolder): boolean => nodes.get(node)?.state === 'ready'
  // A replica that runs says how new its copy is, a few seconds after the primary has fallen
  // silent.
  const hasSpoken = ({ version, time }: VolumeDataHolder): boolean =>
    (version ?? time) !== undefined
  const choice = all.find((one) => one.node === chosen && isReady(one))
  const isFenced = phase.name === 'fenced'
  // A deleted Node may still run. A user who chooses another says that it does not.
  if (choice && (isLost || isFenced || state === undefined))
    return { type: 'promote', candidate: choice }
  if (!isLost && !(isFenced && wantsFailover)) return NONE
  const eligible = isLost ? all : all.filter(({ node }) => node === receiver)
  const candidate = bestOf(isLost ? eligible.filter(isReady).filter(hasSpoken) : eligible, receiver)
  if (candidate === undefined) return NONE
  if (saved !== undefined && wouldPassOver(placement, saved, candidate))
    return { type: 'backupIsNewer', candidate, saved }
  // The volumes of a pod must not end up on two nodes.
  if (situation.isGroupWaiting) return NONE
  const newer = bestOf(eligible, receiver)
  const isAway =
    newer && newer !== candidate && compareVersions(newer.version, candidate.version) !== 'same'
  return isAway ? { type: 'nodeIsAway', candidate, newer } : { type: 'promote', candidate }
}

/** Whether a failover to the replica would wait for a user, because of this backup. */
export function hasNewerBackup(
  placement: VolumePlacement,
  saved: RestorableVolumeBackup | undefined,
): boolean {
  const replica = candidatesOf(placement).find(({ node }) => node === placement.spec.receiver)
  return saved !== undefined && replica !== undefined && wouldPassOver(placement, saved, replica)
}

/** Whether a failover to this copy would undo a restore that is complete. */
export function predatesRestore(
  placement: VolumePlacement,
  { version }: VolumeDataHolder,
): boolean {
  const { origin, epoch } = placement.spec
  const isRestored = origin?.cause === 'restore' && isSettled(placement)
  return isRestored && version !== undefined && version.epoch !== epoch
}

function wouldPassOver(
  placement: VolumePlacement,
  saved: RestorableVolumeBackup,
  copy: VolumeDataHolder,
): boolean {
  return isNewer(saved, copy) || predatesRestore(placement, copy)
}

/** Where versions do not decide, files go before copies, and the replica before former ones. */
function bestOf(
  candidates: readonly VolumeDataHolder[],
  replica: string | undefined,
): VolumeDataHolder | undefined {
  const newest = newestOf(candidates)
  return (
    newest.find(({ has }) => has === 'files') ??
    newest.find(({ node }) => node === replica) ??
    newest[0]
  )
}

/** Backups and copies of Keelson 0.4 have no versions, so their times decide whether to ask. */
function isNewer(
  saved: RestorableVolumeBackup,
  { version, time = Infinity }: VolumeDataHolder,
): boolean {
  const order = compareVersions(saved.version, version)
  if (order !== 'unordered') return order === 'newer'
  return (saved.version !== undefined && version !== undefined) || saved.time > time
}
