// What a user is told of the volumes that do not move off a machine which is removed. Pure.
import { claimText, isDiscarded } from '../../kube/api/objects/local-volumes.ts'
import { savedOf, type RestorableVolumeBackup } from '../../kube/api/objects/volume-backup.ts'
import type { VolumeDataHolder } from '../../kube/api/objects/volume-placement.ts'
import { compareVersions } from '../../kube/api/objects/volume-version.ts'
import { timeText } from '../../kube/api/times.ts'
import type { VolumeRescueOutcome } from './rescue.ts'

/** What the user must agree to. */
export function lossesOf({ volume, fate, why, replica }: VolumeRescueOutcome): readonly string[] {
  if (fate === 'moves') return []
  const claim = claimText(volume)
  const saved = savedOf(volume)
  const restore = `keelson restore claim ${claim}`
  if (replica !== undefined) {
    const loss =
      `${claim} continues from its ${replicaText(replica)}, ` +
      `which may lack the latest writes: ${why}`
    if (!saved || compareVersions(saved.version, replica.version) !== 'unordered') return [loss]
    return [loss, `it also has the ${backupText(saved)}; to take that instead, run ${restore}`]
  }
  const hasClaim = volume.spec.claimRef !== undefined && !isDiscarded(volume)
  const also = hasClaim ? `, and its claim ${claim} is deleted` : ''
  const loss = `the local volume ${volume.metadata.name} is lost${also}: ${why}`
  if (saved === undefined) return [loss]
  return [loss, `it has the ${backupText(saved)}; to keep the claim, first run ${restore}`]
}

/** Why `--yes` is not enough: the replica would take over, although a backup may be newer. */
export function conflictOf({ volume, replica }: VolumeRescueOutcome): string | undefined {
  const saved = savedOf(volume)
  const relation = saved && replica && relationOf(saved, replica)
  if (!saved || !replica || !relation) return undefined
  const claim = claimText(volume)
  const facts = `the ${backupText(saved)} ${relation} than the ${replicaText(replica)}`
  const commands = `keelson restore claim ${claim}, or keelson volume promote ${claim}`
  return `${claim}: ${facts}; first choose which to keep, with ${commands}`
}

/** Undefined if the replica is not known to lack anything of the backup. */
function relationOf(
  saved: RestorableVolumeBackup,
  { version, time }: VolumeDataHolder,
): string | undefined {
  const order = compareVersions(saved.version, version)
  if (order !== 'unordered') return order === 'newer' ? 'is newer' : undefined
  // Keelson 0.4 gives no versions, and neither does a replica that still follows its primary.
  const isInDoubt = (saved.version && version) || saved.time > (time ?? Infinity)
  return isInDoubt ? 'may be newer' : undefined
}

function replicaText({ node, time }: VolumeDataHolder): string {
  return `replica on ${node}${time === undefined ? '' : ` of ${timeText(time)}`}`
}

function backupText({ backup, time, damage }: RestorableVolumeBackup): string {
  return `${damage ? 'damaged ' : ''}backup ${backup} of ${timeText(time)}`
}
