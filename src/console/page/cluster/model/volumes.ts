import {
  protectionOf,
  type ClaimBackupProtection,
} from '../../../../kube/api/backups/protection.ts'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../kube/api/generated/core.ts'
import { conditionOf } from '../../../../kube/api/objects/conditions.ts'
import {
  CLAIM_CONDITIONS,
  isDiscarded,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../../../kube/api/objects/local-volumes.ts'
import { isDeleting } from '../../../../kube/api/objects/resource.ts'
import type { VolumePlacement } from '../../../../kube/api/objects/volume-placement.ts'
import { classNameOf } from '../../../../kube/api/objects/volumes.ts'
import { durationText } from '../../kit/format.ts'
import type { DisplayStatus } from './status.ts'
import { PROOF_AGE_MS_MAX } from '../../../../base/backups/proof-age.ts'

/** A claim with its volume, or either of them alone. */
export interface ClaimVolumeRow {
  /** The claim, if there is one. */
  readonly object: PersistentVolumeClaim | PersistentVolume
  readonly status: DisplayStatus
  readonly size: string | undefined
  readonly className: string | undefined
  /** The node that has the files of a local volume. */
  readonly node: string | undefined
  /** Undefined unless the volume is replicated. */
  readonly copy:
    (DisplayStatus & { readonly node: string | undefined; readonly message: string }) | undefined
  /** Undefined unless a claim has files. The message says what the loss of their node costs. */
  readonly backup: (DisplayStatus & { readonly message: string }) | undefined
  /** About a move, a deletion, and the files that a failover has set aside. */
  readonly notes: readonly string[]
}

const TONES = {
  Bound: 'good',
  Available: 'muted',
  Released: 'muted',
  Pending: 'warn',
  Lost: 'bad',
  Failed: 'bad',
} as const

/** The claims, and then the volumes that none of them is bound to. */
export function storagesOf(
  claims: readonly PersistentVolumeClaim[],
  volumes: readonly PersistentVolume[],
  placements: readonly VolumePlacement[],
  now: number,
): readonly ClaimVolumeRow[] {
  const byClaim = new Map(volumes.map((one) => [one.spec.claimRef?.uid, one]))
  const byVolume = new Map(placements.map((one) => [one.spec.volumeUid, one]))
  const uids = new Set(claims.map(({ metadata }) => metadata.uid))
  const claimed = claims.map((claim) => {
    const volume = byClaim.get(claim.metadata.uid)
    return ofClaim(claim, volume, volume && byVolume.get(volume.metadata.uid), now)
  })
  const others = volumes.filter(({ spec }) => !uids.has(spec.claimRef?.uid ?? ''))
  return [...claimed, ...others.map((one) => ofVolume(one, byVolume.get(one.metadata.uid)))]
}

export function phaseOf(object: ClaimVolumeRow['object']): DisplayStatus {
  const phase = object.status.phase ?? 'Pending'
  return isDeleting(object)
    ? { text: 'Terminating', tone: 'warn' }
    : { text: phase, tone: TONES[phase] }
}

function ofClaim(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
  placement: VolumePlacement | undefined,
  now: number,
): ClaimVolumeRow {
  const protection = volume && protectionOf(claim, volume, placement, now)
  const { conditions, capacity } = claim.status
  const copy = conditionOf(conditions, CLAIM_CONDITIONS.copy)
  const work = conditionOf(conditions, CLAIM_CONDITIONS.work)?.message
  return {
    object: claim,
    status: phaseOf(claim),
    size: (capacity ?? claim.spec.resources.requests)?.['storage'],
    className: classNameOf(claim),
    node: volume && nodeOfVolume(volume),
    copy: copy && {
      text: copy.reason ?? copy.status,
      tone: copy.status !== 'True' ? 'bad' : copy.reason === 'Current' ? 'good' : 'warn',
      node: placement?.spec.receiver ?? volume?.metadata.annotations?.[VOLUME_MARKS.copy],
      message: copy.message ?? '',
    },
    backup: protection && backupOf(protection, now),
    notes: [...(work ? [work] : []), ...asideOf(placement)],
  }
}

function backupOf(protection: ClaimBackupProtection, now: number): ClaimVolumeRow['backup'] {
  const { foreignSource, needsBackup, lossMs, savedAt, provenAt, damage } = protection
  const ago = (time: number): string => `${durationText(now - time)} ago`
  const unsaved = { text: 'Not saved', tone: needsBackup ? 'warn' : 'muted' } as const
  if (foreignSource !== undefined) {
    return { ...unsaved, message: `Keelson cannot save a volume of ${foreignSource}` }
  }
  const lost = lossMs === undefined ? 'all files' : `up to ${durationText(lossMs)} of writes`
  const loss = `Losing its node would lose ${lost}`
  if (damage !== undefined) return { text: 'Damaged', tone: 'bad', message: `${damage}. ${loss}` }
  if (savedAt === undefined) return { ...unsaved, message: loss }
  const isProven = now - (provenAt ?? 0) < PROOF_AGE_MS_MAX
  const proof = provenAt === undefined ? 'Not proven' : `Proven ${ago(provenAt)}`
  return {
    text: `Saved ${ago(savedAt)}`,
    tone: isProven ? 'good' : 'warn',
    message: `${proof}. ${loss}`,
  }
}

function ofVolume(
  volume: PersistentVolume,
  placement: VolumePlacement | undefined,
): ClaimVolumeRow {
  const { capacity, claimRef } = volume.spec
  const node = nodeOfVolume(volume)
  const isKept = node !== undefined && isDiscarded(volume) && !isDeleting(volume)
  const claim = `${isKept ? 'Kept for a rewind of' : 'For'} ${claimRef?.namespace}/${claimRef?.name}`
  return {
    object: volume,
    status: phaseOf(volume),
    size: capacity?.['storage'],
    className: classNameOf(volume),
    node,
    copy: undefined,
    backup: undefined,
    notes: [...(claimRef ? [claim] : []), ...asideOf(placement)],
  }
}

function asideOf(placement: VolumePlacement | undefined): readonly string[] {
  return Object.entries(placement?.status?.nodes ?? {}).flatMap(([node, { aside = [] }]) =>
    aside.map((path) => `Replaced files are kept in ${node}:${path}`),
  )
}
