/**
 * How far a move from another etcd, the source, has come. Only `open` serves clients.
 * - `connecting`: the source has not answered yet.
 * - `copying`: the source's snapshot is not yet imported in full.
 * - `following`: the store follows the source's watch.
 * - `fencing`: a cut-over has begun, and the source may refuse writes.
 * - `proven`: the source is fenced, and both sides are equal. The source still serves reads.
 * - `open`: the source has stopped. This is final.
 */
export type EtcdMovePhase = 'connecting' | 'copying' | 'following' | 'fencing' | 'proven' | 'open'

/** A member of the source, and the client URL that shows whether it serves. */
export interface MoveSourceMember {
  readonly name: string
  readonly url: string
  /** It gave no answer before the fence, and the user has said that it is down for good. */
  readonly isGone?: boolean
}

/** What both sides held when they were proven equal. */
export interface EtcdMoveEqualityProof {
  readonly revision: number
  readonly keys: number
  readonly leases: number
  readonly users: number
  readonly roles: number
}

/** The replicated state of a move, from which any leader can continue it. */
export interface EtcdMoveRecord {
  readonly phase: EtcdMovePhase
  /** The source's cluster id, in hexadecimal. Empty in `connecting`. */
  readonly source: string
  /** The number of the latest cut-over. In `following`, all up to this one have ended for good. */
  readonly attempt: number
  /** In `following`: why the latest cut-over has ended. */
  readonly failure?: string
  /** In `following`: users changed behind a fence, so the user must accept them. */
  readonly hasUnreviewedUsers?: boolean
  /** In `following`: how the copy differs from the source. Only a new proof clears it. */
  readonly difference?: string | undefined
  /** From `fencing` on: the source has authentication, but renews any lease without a login. */
  readonly renewsWithoutLogin?: boolean
  /** In `open`: the ids of the leases that came from such a source, in hexadecimal. */
  readonly leasesWithoutLogin?: readonly string[] | undefined
  /** From `fencing` on: keys that have not changed since this revision have been compared. */
  readonly comparedRevision?: number
  /** From `fencing` on: the members that must stop. */
  readonly members?: readonly MoveSourceMember[]
  /** From `proven` on. */
  readonly proof?: EtcdMoveEqualityProof
}

const SAME_ATTEMPT: Readonly<Record<EtcdMovePhase, readonly EtcdMovePhase[]>> = {
  connecting: ['copying'],
  copying: ['following'],
  following: [],
  fencing: ['proven', 'following'],
  proven: ['open', 'following'],
  open: [],
}

/** Whether `next` may replace `record`. Of an abort and an opening, only the first one may. */
export function maySucceed(record: EtcdMoveRecord | undefined, next: EtcdMoveRecord): boolean {
  if (record === undefined) return next.phase === 'connecting'
  if (next.attempt === record.attempt) return SAME_ATTEMPT[record.phase].includes(next.phase)
  const isNew = record.phase === 'following' && next.attempt === record.attempt + 1
  return isNew && (next.phase === 'fencing' || next.phase === 'following')
}
