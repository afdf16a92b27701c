import { KeelsonError } from '../../base/index.ts'
import type { EtcdMoveRecord, MoveSourceMember } from '../state/apply/index.ts'

/** The socket of `keelson move`, in the member's directory. */
export const MOVE_SOCKET = 'move.sock'
/** The call between members. Only a member with `--move-from` serves it. */
export const MOVE_CALL = 'move'
/** How long a member may take to check whether it could take over. */
export const CHECK_MS = 60_000
/** A member of the source is silent after this long without an answer. */
export const SILENT_MS = 1000

/**
 * `source`: the cause lies in etcd. `target`: it lies in Keelson. `differs`: their data differ.
 * `users`: etcd's users have changed behind the fence.
 */
export class MoveError extends KeelsonError<'source' | 'target' | 'differs' | 'users'> {}

/** A command repeats this for as long as it wants the cut-over of that number. */
export interface CutOverRequest {
  readonly type: 'cutOver'
  readonly attempt: number
  /** Which members of etcd that give no answer have stopped, as the user vouches. */
  readonly silentIsStopped: 'none' | 'silentBeforeFence' | 'all'
  readonly acceptsUsers: boolean
  /** Whether the user vouches that the fence stood while Keelson could not see it. */
  readonly fenceWasKept: boolean
}

/** What a command asks of the leader. Each is answered with a {@link EtcdMoveStatus}. */
export type EtcdMoveCommandRequest =
  | { readonly type: 'status' }
  | CutOverRequest
  | { readonly type: 'abort'; readonly attempt: number; readonly reason: string }

/**
 * - `serving`: it answers.
 * - `closing`: it refuses connections, but still serves its open streams.
 * - `stopped`: it refuses connections, and its streams have ended.
 * - `silent`: it neither answers nor refuses, so it may still serve other hosts.
 */
export type SourceServingState = 'serving' | 'closing' | 'stopped' | 'silent'

export interface SourceMemberState extends MoveSourceMember {
  readonly state: SourceServingState
}

/** How far a long piece of work is. */
export interface EtcdMoveProgress {
  readonly what: string
  readonly done: number
  readonly total: number
}

/** The move as the leader sees it, or as the asked member does while no leader answers. */
export interface EtcdMoveStatus {
  /** Undefined until the cluster has had a leader. */
  readonly record: EtcdMoveRecord | undefined
  readonly isFromLeader: boolean
  readonly revision: number
  /** Undefined while the source does not answer. */
  readonly sourceRevision?: number | undefined
  /** The source was seen without a fence after the cut-over of this number had ended. */
  readonly unfencedAttempt?: number | undefined
  /** An alarm that blocks the source's writes, and is no fence of this move. */
  readonly sourceAlarm?: string | undefined
  /** Whether a leader has watched the fence without a break since it was last seen. */
  readonly isWitnessed: boolean
  readonly sourceMembers: readonly SourceMemberState[]
  readonly progress?: EtcdMoveProgress | undefined
  readonly problems: readonly string[]
}

/** What a member of Keelson says of itself. */
export interface EtcdMoveMemberReport {
  readonly name: string
  readonly state: 'waiting' | 'serving' | 'down'
  readonly revision?: number
  readonly clientUrls: readonly string[]
  /** How much longer clients may need to find its new address. */
  readonly settleMs?: number
  readonly problem?: string | undefined
}

/** Whether the source may have a fence that still counts. */
export function isCuttingOver(record: EtcdMoveRecord | undefined): boolean {
  return record?.phase === 'fencing' || record?.phase === 'proven'
}

/** Whether the first copy is complete, so that a cut-over can begin. */
export function hasCopy(record: EtcdMoveRecord | undefined): boolean {
  return record !== undefined && record.phase !== 'connecting' && record.phase !== 'copying'
}
