// What the loss of its node would cost each claim now. `status`, the console and the metrics all
// ask this. Pure.
import type { PersistentVolume, PersistentVolumeClaim } from '../generated/core.ts'
import { nodeOfVolume } from '../objects/local-volumes.ts'
import { isSimulated } from '../objects/simulated.ts'
import { savedOf, stateOfSaved, type RestorableVolumeBackup } from '../objects/volume-backup.ts'
import {
  candidatesOf,
  FRESH_MS,
  standbyOf,
  type VolumePlacement,
} from '../objects/volume-placement.ts'
import { claimFactsOf, relationOf } from './claim-data.ts'
import { refersTo } from '../objects/volumes.ts'

/** On a claim, by a user: `true` if its files may be lost, or another program saves them. */
export const NEEDS_NO_BACKUP = 'keelson.io/needs-no-backup'
/** Times are Unix milliseconds. */
export interface ClaimBackupProtection {
  readonly namespace: string
  readonly name: string
  /** What provides a volume that Keelson cannot save: `hostPath`, or the name of a CSI driver. */
  readonly foreignSource: string | undefined
  readonly needsBackup: boolean
  /** The writes of this long would be lost. Undefined if all files would be. */
  readonly lossMs: number | undefined
  /** What would be left. */
  readonly fallback: 'replica' | 'backup' | undefined
  /** Of the backup that a restore would take. Undefined if no backup is known to be intact. */
  readonly savedAt: number | undefined
  readonly backup: string | undefined
  readonly provenAt: number | undefined
  /** Whether a restore or a rewind has replaced the files that the last backup has. */
  readonly isBackupDisplaced: boolean
  /** Why the newest backup cannot be restored. */
  readonly damage: string | undefined
}

/** The fields of a volume's spec that are no source. */
const COMMON = new Set([
  'accessModes',
  'capacity',
  'claimRef',
  'mountOptions',
  'nodeAffinity',
  'persistentVolumeReclaimPolicy',
  'storageClassName',
  'volumeAttributesClassName',
  'volumeMode',
])

/** Of each claim that has files: it is bound, and its volume is not simulated. */
export function protectionsOf(
  objects: {
    readonly claims: readonly PersistentVolumeClaim[]
    readonly volumes: readonly PersistentVolume[]
    readonly placements: readonly VolumePlacement[]
  },
  now: number,
): readonly ClaimBackupProtection[] {
  const volumes = new Map(objects.volumes.map((one) => [one.metadata.name, one]))
  const placements = new Map(objects.placements.map((one) => [one.spec.volumeUid, one]))
  return objects.claims.flatMap((claim) => {
    const volume = volumes.get(claim.spec.volumeName ?? '')
    if (volume === undefined || !refersTo(volume, claim)) return []
    return protectionOf(claim, volume, placements.get(volume.metadata.uid), now) ?? []
  })
}

/** Undefined for a simulated volume. */
export function protectionOf(
  { metadata }: PersistentVolumeClaim,
  volume: PersistentVolume,
  placement: VolumePlacement | undefined,
  now: number,
): ClaimBackupProtection | undefined {
  if (isSimulated(volume)) return undefined
  const isOwn = nodeOfVolume(volume) !== undefined
  const mark = isOwn ? savedOf(volume) : undefined
  const isBackupDisplaced = mark !== undefined && !isOfPresentFiles(mark, volume)
  const saved = mark?.damage === undefined && !isBackupDisplaced ? mark : undefined
  const ageMs = saved === undefined ? Infinity : Math.max(now - saved.time, 0)
  const lagMs = placement === undefined ? Infinity : lagOf(placement, now)
  const lossMs = Math.min(ageMs, lagMs)
  const isLost = lossMs === Infinity
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    foreignSource: isOwn ? undefined : sourceOf(volume),
    needsBackup: needsBackup({ metadata }),
    lossMs: isLost ? undefined : lossMs,
    fallback: isLost ? undefined : lagMs <= ageMs ? 'replica' : 'backup',
    savedAt: saved?.time,
    backup: saved?.backup,
    provenAt: saved?.provenAt,
    isBackupDisplaced,
    damage: mark?.damage ?? mark?.newerDamage,
  }
}

/** A mark stays until the next backup, also if the volume's files are replaced meanwhile. */
function isOfPresentFiles(mark: RestorableVolumeBackup, volume: PersistentVolume): boolean {
  const facts = claimFactsOf('', [volume], volume)
  return relationOf(stateOfSaved(mark, facts.bound ?? ''), facts) === 'present'
}

/** A replica whose age nobody has reported counts only while it follows its primary. */
function lagOf(placement: VolumePlacement, now: number): number {
  const { receiver, replication } = placement.spec
  const replica = candidatesOf(placement).find(({ node }) => node === receiver)
  if (replication === undefined || replica?.has !== 'copy') return Infinity
  if (replica.time !== undefined) return Math.max(now - replica.time, 0)
  return standbyOf(placement) === undefined ? Infinity : FRESH_MS
}

function sourceOf({ spec }: PersistentVolume): string {
  return spec.csi?.driver ?? Object.keys(spec).find((key) => !COMMON.has(key)) ?? 'unknown'
}

/**
 * False if the user has said that a claim's files may be lost, or that another program saves them.
 */
export function needsBackup({ metadata }: Pick<PersistentVolumeClaim, 'metadata'>): boolean {
  return metadata.annotations?.[NEEDS_NO_BACKUP] !== 'true'
}
