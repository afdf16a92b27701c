// What the PersistentVolumes of Keelson's own driver say, and their classes and claims.
import type { PersistentVolume, PersistentVolumeClaim } from '../generated/core.ts'
import type { StorageClass } from '../generated/storage.ts'
import { isDeleting, keyOf, type KubeObject } from './resource.ts'
import { isSimulated } from './simulated.ts'

/** The name of Keelson's CSI driver on local folders. */
export const LOCAL_DRIVER = 'local.csi.keelson.io'

/** The driver's topology key. Its value is the name of a node. */
export const NODE_KEY = 'local.csi.keelson.io/node'

/** How the handles of replicated volumes and of their snapshots begin. */
export const POOLED_PREFIX = 'btrfs_'

/** As the target of a move, it leaves the choice to the control plane. */
export const ANY_NODE = '*'

/** The driver's annotations. */
export const VOLUME_MARKS = {
  /** On a volume, by a user: the node that it shall move to. It is removed when that is done. */
  moveTo: 'local.csi.keelson.io/move-to',
  /** On a volume: why no pod may be scheduled for it now. */
  held: 'local.csi.keelson.io/held',
  /** On a volume: the node whose copy would take over. */
  copy: 'local.csi.keelson.io/copy',
  /** On a volume: the backup that a restore would take, as JSON. See `savedOf`. */
  saved: 'local.csi.keelson.io/saved',
  /** On a volume: where its files came from, as JSON. See `descentOf`. */
  descent: 'local.csi.keelson.io/descent',
  /**
   * On a volume, while a recovery gives it the later files of its claim: an
   * `NodeOrphanVolumeRecord`.
   */
  resumes: 'local.csi.keelson.io/resumes',
  /** On a Node: the volumes on its disk that the store does not list. See `unlistedOf`. */
  unlisted: 'local.csi.keelson.io/unlisted',
  /** On a claim: its {@link VolumeRewindTimes}, as JSON. */
  history: 'local.csi.keelson.io/history',
  /** On a claim, by a user: `TO,FROM`, two times. The files of now are kept under the second. */
  rewind: 'local.csi.keelson.io/rewind',
  /**
   * On a volume, by a user: a {@link VolumeRestoreRequest}, as JSON. It is removed when that is
   * done.
   */
  restore: 'local.csi.keelson.io/restore',
  /**
   * On a volume, by a user: the node whose copy shall replace a lost primary, however old it is.
   */
  promote: 'local.csi.keelson.io/promote',
  /** On a volume, by a user: the epoch of the last loss of writes that the user has seen. */
  dismiss: 'local.csi.keelson.io/dismiss',
  /** On the volume of a deleted claim: why it is kept until a user deletes it. */
  kept: 'local.csi.keelson.io/kept',
  /** On a Node: its agent can send and receive volumes. See {@link RECORDS_PLACEMENTS}. */
  transfers: 'local.csi.keelson.io/transfers',
} as const

/** The reason of the Events of a pod that the fence has killed, and of its claim. */
export const FENCED = 'VolumeFenced'

/** The value of a Node's mark `transfers` if its agent keeps placements on disk. */
export const RECORDS_PLACEMENTS = 'recorded'

/** Asks for an epoch with the files that a node has staged. */
export interface VolumeRestoreRequest {
  readonly node: string
  readonly token: string
  /** The user has said that the primary is off, so the restore does not wait for its pods. */
  readonly isPrimaryLost?: boolean | undefined
  /** The epoch whose files the user has agreed to replace. Keelson 0.5 names none. */
  readonly epoch?: string | undefined
  /** The serial of the primary's report at that time. A lost primary that reports again is back. */
  readonly serial?: number | undefined
  /** The `VolumeAncestry` of the staged files. */
  readonly descent?: unknown
}

/** A request to rewind files lapses after this, so that it cannot surprise a user days later. */
export const REWIND_MS_MAX = 600_000

/** The types of the conditions that the driver gives to claims. */
export const CLAIM_CONDITIONS = {
  copy: 'Replicated',
  work: 'Changing',
  loss: 'WritesLost',
} as const

/** A setting is an annotation and no parameter, so that it can change for volumes that exist. */
export type VolumeAnnotationName =
  'erase-at-once' | 'move-on-drain' | 'failover-after' | 'max-copy-age' | 'snapshot-every'

/** The states to which a replicated volume can return. Times are Unix milliseconds. */
export interface VolumeRewindTimes {
  /** A volume that has changed gets a snapshot at each multiple of this. */
  readonly everyMs: number
  readonly times: readonly number[]
}

/** The JSON object in an annotation, or an empty one. The console's page cannot load `base`. */
export function annotationRecord(
  { metadata }: KubeObject,
  key: string,
): Readonly<Record<string, unknown>> {
  const text = metadata.annotations?.[key]
  try {
    return text === undefined ? {} : { ...(JSON.parse(text) as object) }
  } catch {
    return {}
  }
}

/** The annotation of a setting. */
export function settingKey(name: VolumeAnnotationName): string {
  return `${LOCAL_DRIVER}/${name}`
}

/** The volume's own value, or else that of its class. */
export function volumeSetting(
  name: VolumeAnnotationName,
  volume: PersistentVolume,
  storageClass: StorageClass | undefined,
): string | undefined {
  const key = settingKey(name)
  return volume.metadata.annotations?.[key] ?? storageClass?.metadata.annotations?.[key]
}

/** The node that has the files. Undefined for another driver's volume, or a simulated one. */
export function nodeOfVolume(volume: PersistentVolume): string | undefined {
  const { csi, nodeAffinity } = volume.spec
  if (csi?.driver !== LOCAL_DRIVER || isSimulated(volume)) return undefined
  const terms = nodeAffinity?.required?.nodeSelectorTerms ?? []
  const needs = terms.flatMap(({ matchExpressions = [] }) => matchExpressions)
  return needs.find(({ key }) => key === NODE_KEY)?.values?.[0]
}

/** The node affinity of a volume on a node. */
export function affinityTo(node: string): NonNullable<PersistentVolume['spec']['nodeAffinity']> {
  const matchExpressions = [{ key: NODE_KEY, operator: 'In' as const, values: [node] }]
  return { required: { nodeSelectorTerms: [{ matchExpressions }] } }
}

export function isReplicated({ spec: { csi } }: PersistentVolume): boolean {
  return csi?.driver === LOCAL_DRIVER && csi.volumeHandle.startsWith(POOLED_PREFIX)
}

/** Whether a volume has lost its claim, and its policy is to erase it. */
export function isDiscarded({ spec, status }: PersistentVolume): boolean {
  const isReclaimed = spec.persistentVolumeReclaimPolicy === 'Delete' && !!spec.claimRef?.uid
  return isReclaimed && status.phase === 'Released'
}

/** Whether the files stay for a rewind when the claim is gone. Deleting the volume ends that. */
export function outlivesClaim(
  volume: PersistentVolume,
  storageClass: StorageClass | undefined,
): boolean {
  if (nodeOfVolume(volume) === undefined || isDeleting(volume)) return false
  return volumeSetting('erase-at-once', volume, storageClass) !== 'true'
}

/** Undefined unless the claim's volume keeps snapshots. */
export function historyOf({ metadata }: PersistentVolumeClaim): VolumeRewindTimes | undefined {
  try {
    const history = JSON.parse(
      metadata.annotations?.[VOLUME_MARKS.history] ?? '',
    ) as VolumeRewindTimes
    return history.everyMs > 0 && history.times.every(Number.isSafeInteger) ? history : undefined
  } catch {
    return undefined
  }
}

/** `NAMESPACE/NAME`, or the volume's own name if it has had no claim. */
export function claimText({ metadata, spec: { claimRef } }: PersistentVolume): string {
  return claimRef?.name ? keyOf({ ...claimRef, name: claimRef.name }) : metadata.name
}
