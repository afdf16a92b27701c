// What a node knows and does about one volume. All times are the fence's, but for `wallTime`.
import type { VolumeNodeReport, VolumePlacement } from '../../../api/objects/volume-placement.ts'
import type {
  VolumeAssignment,
  VolumePlacementSpec,
} from '../../../api/objects/volume-placement.ts'
import type { VolumeEpochLineage } from '../../../api/objects/volume-version.ts'
import type { KubeEventDraft } from '../../../client/event-recorder.ts'
import type {
  VolumeDiskState,
  DisplacedVolumeFiles,
  VolumeEpochFileSource,
} from '../engines/volume-files.ts'

/** The last placement on which a node has acted. It stays after the node has given up its part. */
export interface LastActedVolumePlacement
  extends
    VolumeAssignment,
    Pick<VolumePlacementSpec, 'volumeUid' | 'handle' | 'capacityBytes' | 'claim' | 'binding'> {}

export interface VolumeNodeState {
  readonly name: string
  /** Differs for each start of an agent, so that no term is given out twice. */
  readonly incarnation: string
  /** The newest version seen. If it goes back, the writer is no longer confirmed. */
  placement: VolumePlacement
  /** Counts the roles. A role lasts while the epoch, the primary and the replica stay the same. */
  role: number
  phase: VolumeNodePhase
  /** As of the last task of this role that has read it. Undefined before the first. */
  disk: VolumeDiskState | undefined
  /** Valid while `disk` is defined. It is on disk before the node acts on a new assignment. */
  record: LastActedVolumePlacement | undefined
  /** When the disk is read again. */
  surveyAt: number
  /** The `next` epoch, or else the present one, at whose sight the files had no mount left. */
  unusedFor: string | undefined
  /** An epoch of which a failover has lost none of this node's writes. */
  intact: string | undefined
  readonly lanes: Record<VolumeTaskLaneName, VolumeTaskLane>
  readonly writer: VolumeReportWriterState
  /** What the fence was last told. It is 0 after a boot, and undefined if the telling failed. */
  deadline: number | undefined
  /** Set exactly while `deadline` is undefined. */
  fenceFailure: { readonly problem: string; readonly retryAt: number } | undefined
  /** The agent is about to stop. Its pods shall run on, and no copy shall take over. */
  isStopping: boolean
}

export type VolumeNodePhase =
  /** The node has no part, and no report. */
  | { readonly name: 'idle' }
  /** A role has begun. The node waits for the tasks of the last one, and then reads its disk. */
  | { readonly name: 'surveying' }
  /** The node is the primary, and makes the files of the epoch. */
  | { readonly name: 'opening' }
  | VolumePrimaryPhase
  | VolumeRetiringPhase
  | VolumeReplicaPhase
  | VolumeLeavingPhase
  | { readonly name: 'erasing' }
  /** The node has nothing left, and removes its report. */
  | { readonly name: 'resigning' }

/** The node has the files of the epoch on its disk. */
export interface VolumePrimaryPhase {
  readonly name: 'primary'
  /** Undefined for a plain volume, which needs no fence. */
  readonly lease: VolumePrimaryLease | undefined
  /** When the last transfer that succeeded began. The replica has all writes from before. */
  copied: FenceAndWallTime | undefined
  /** When the transfer that runs began. */
  sending: FenceAndWallTime | undefined
  sendAt: number
  /** When the pods had all ended for a shutdown. This agent starts none again. */
  endedAt: number | undefined
  /** The transfers that have failed since the last success, and what to report about them. */
  failures: number
  problem: string | undefined
  failedSeals: number
  sentBytes: number | undefined
  /** The `next` epoch. It is set only after `unusedFor` was that epoch. */
  sealed: string | undefined
  /** The last multiple of the snapshots' interval that has passed, by the wall clock. */
  round: number
}

/** The primary's right to run pods. */
export interface VolumePrimaryLease {
  /**
   * Each term that the placement may have now or get later, with the end of its last promise. The
   * fence's deadline is never after the least of these.
   */
  readonly possible: Map<string, number>
  /** The newest promise. It counts from the question, since the answer may have been slow. */
  promise: { readonly term: string; readonly askedAt: number } | undefined
  renewAt: number
}

/** The node has files of an earlier epoch. */
export interface VolumeRetiringPhase {
  readonly name: 'retiring'
  /** The new primary has its files on disk, and no pod has these. It is never unset. */
  isGivingUp: boolean
}

/** The node gets the copy, and has no files. */
export interface VolumeReplicaPhase {
  readonly name: 'replica'
  /** Why it cannot take the volume. Null until it has tried to make room. */
  refusal: string | undefined | null
  /** The term of its promises. It is never used again once it has expired. */
  term: string | undefined
  /** No promise of this node is younger, also none of an earlier agent or role. */
  promisedAt: number
  promises: number
  /** When the API stored that the primary is silent. Each promise unsets it. */
  suspectedAt: number | undefined
  expired: { readonly term: string; readonly point: string | undefined } | undefined
}

/** The node is neither the primary nor the replica, and has no files. */
export interface VolumeLeavingPhase {
  readonly name: 'leaving'
  /** Its refusal as a replica stays in the placement until this time. */
  readonly refusal: { readonly text: string; readonly until: number } | undefined
  /** Other nodes have what makes its copy spare. It is never unset. */
  isGivingUp: boolean
  isClean: boolean
}

/** The state of the node's report in the API. */
export interface VolumeReportWriterState {
  /** At most one write is awaited. Those that were given up may still arrive. */
  inFlight: VolumeReportWrite | undefined
  count: number
  /** False until a write of this role has succeeded, and while the outcome of one is unknown. */
  isSure: boolean
  /** A write of this agent has succeeded, so the placement would show a restore of the store. */
  isConfirmed: boolean
  failures: number
  restsUntil: number
}

export interface VolumeReportWrite {
  readonly id: number
  /** That of the placement which it replaces. */
  readonly revision: number
  /** Undefined removes the report. */
  readonly report: VolumeNodeReport | undefined
}

/** Tasks of different lanes run at the same time. */
export type VolumeTaskLaneName = 'disk' | 'record' | 'mounts' | 'transfer' | 'history'

export interface VolumeTaskLane {
  running: { readonly task: VolumeNodeTask; readonly role: number } | undefined
  failures: number
  problem: string | undefined
  restsUntil: number
}

/** Work on the disk or with the replica. Each can be repeated. */
export type VolumeNodeTask =
  | { readonly type: 'survey' }
  | { readonly type: 'record'; readonly record: LastActedVolumePlacement }
  | {
      readonly type: 'open'
      readonly source: VolumeEpochFileSource
      readonly lineage: VolumeEpochLineage
    }
  /** Drops old snapshots, but not that of the time `pinned`. */
  | { readonly type: 'prune'; readonly pinned: number | undefined }
  | { readonly type: 'prepare' }
  | { readonly type: 'removeFiles' }
  /** The files are deleted instead if they equal the snapshot `point`. */
  | { readonly type: 'setAside'; readonly point: string | undefined }
  | { readonly type: 'removeCopy' }
  | { readonly type: 'erase' }
  | { readonly type: 'checkMounts'; readonly epoch: string }
  | { readonly type: 'send'; readonly finalFor: string | undefined }
  | { readonly type: 'snapshot'; readonly time: number }

/** What a task has found. Each of the lane `disk` reads the disk at its end, also if it fails. */
export interface VolumeTaskOutcome {
  readonly disk?: VolumeDiskState | undefined
  /** Of a `survey`. */
  readonly record?: LastActedVolumePlacement | undefined
  /** Undefined if the task has succeeded. */
  readonly problem?: string | undefined
  /** Of the transfer that runs. */
  readonly sentBytes?: number
  readonly refusal?: string | undefined
  readonly displaced?: DisplacedVolumeFiles | undefined
  readonly isUnused?: boolean
}

export type VolumeNodeEvent =
  | { readonly type: 'tick' }
  | { readonly type: 'seen'; readonly placement: VolumePlacement }
  /** A watch has gone back to an older version, so the store may have been restored. */
  | { readonly type: 'watchWentBack'; readonly placement: VolumePlacement }
  | { readonly type: 'stored'; readonly id: number; readonly placement: VolumePlacement }
  | { readonly type: 'conflict'; readonly id: number; readonly placement: VolumePlacement }
  | { readonly type: 'unanswered'; readonly id: number }
  | {
      readonly type: 'done'
      readonly lane: VolumeTaskLaneName
      readonly outcome: VolumeTaskOutcome
    }
  | {
      readonly type: 'promised'
      readonly role: number
      readonly term: string
      readonly askedAt: number
    }
  /** The replica has received a snapshot. */
  | { readonly type: 'received' }
  /** The primary shall send what was written before `since`. With `isFinal`, no write follows. */
  | { readonly type: 'flush'; readonly since: number; readonly isFinal: boolean }
  | { readonly type: 'stop' }

/** They are carried out in order. */
export type VolumeNodeAction =
  /** Aborts the tasks, the requests and the connections of the last role. */
  | { readonly type: 'endRole' }
  | { readonly type: 'start'; readonly lane: VolumeTaskLaneName; readonly task: VolumeNodeTask }
  | { readonly type: 'setFence'; readonly deadline: number }
  | { readonly type: 'dismissFence' }
  | { readonly type: 'write'; readonly id: number; readonly placement: VolumePlacement }
  | { readonly type: 'renew'; readonly askedAt: number; readonly timeoutMs: number }
  | { readonly type: 'tell'; readonly event: KubeEventDraft }

export interface FenceAndWallTime {
  readonly now: number
  readonly wallTime: number
}

/** One step: its node, its time, and what it has decided so far. */
export interface VolumeNodeStep extends FenceAndWallTime {
  readonly node: VolumeNodeState
  readonly actions: VolumeNodeAction[]
  /** When the node needs a `tick`. */
  wakeAt: number
}
