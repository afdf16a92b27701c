import type { VolumeRestoreRequest } from '../../../api/objects/local-volumes.ts'
import type { NodeOrphanVolumeRecord } from '../../../api/objects/lineage/unlisted.ts'
import type { RestorableVolumeBackup } from '../../../api/objects/volume-backup.ts'
import type { VolumeRewindSpec } from '../../../api/objects/volume-placement.ts'

/** What the rest of the cluster means for a placement. */
export interface VolumePlacementContext {
  /** The node that should be the replica. */
  readonly receiver: string | undefined
  /** Whether the volume shall move to that node, and its pods may be stopped for that. */
  readonly moves: boolean
  readonly rewind: VolumeRewindSpec | undefined
  /** It has not begun yet. */
  readonly restore: VolumeRestoreRequest | undefined
  /** Whether the pods would start again after an eviction. */
  readonly canStop: boolean
  /** Whether a pod needs the volume, and could run on the placement's replica. */
  readonly wantsFailover: boolean
  /** Whether another volume of its pods has the same primary, and a backup newer than its copy. */
  readonly isGroupWaiting: boolean
  /** The node that a user has chosen to replace a lost primary. */
  readonly chosen: string | undefined
  /** The epoch of the last loss of writes that a user has seen. */
  readonly dismissed: string | undefined
  /** The newest backup. */
  readonly saved: RestorableVolumeBackup | undefined
  /** By name. A node whose Node is deleted is not in it. */
  readonly nodes: ReadonlyMap<string, VolumePlacementNodeFacts>
  /** The volumes that nodes have, and that no PersistentVolume names. */
  readonly unlisted: readonly NodeOrphanVolumeRecord[]
  /** The newest revision of the store that any Node shows. */
  readonly revision: number
}

export interface VolumePlacementNodeFacts {
  /** Only of a node that is `off` has an operator promised that no pod runs there. */
  readonly state: 'ready' | 'notReady' | 'off'
  /** Whether it has an agent of Keelson, which keeps placements on disk. */
  readonly canRecall: boolean
  /** The last restore of the store after which it has reported its unlisted volumes. */
  readonly searchedAt: number
  /** It has been ready for long in a recovery. If it has listed nothing, it is not waited for. */
  readonly isOverdue: boolean
}
