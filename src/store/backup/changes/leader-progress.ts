// What a leader tells the other members of its saving, so that any of them can go on with it.
import { isUnknownCall, type PeerCall, type RunningMember } from '../../member/index.ts'
import type { NamedPosition } from './position.ts'

const PROGRESS_CALL: PeerCall<void, LeaderProgress> = { name: 'backup-progress' }

/** How far a leader has saved. */
export interface LeaderProgress {
  /** The latest state that is known to be saved. */
  readonly saved?: NamedPosition | undefined
  /** The backup needs no write up to this revision any more. */
  readonly heldRevision: number
}

/** Answers the peers from now on. */
export function serveProgress(
  { peerCalls }: Pick<RunningMember, 'peerCalls'>,
  read: () => LeaderProgress,
): void {
  peerCalls.serve(PROGRESS_CALL, read)
}

/** Undefined if no other member leads, or the leader does not answer. */
export async function askProgress(
  member: Pick<RunningMember, 'identity' | 'leader' | 'peerCalls' | 'store'>,
): Promise<LeaderProgress | undefined> {
  const leader = member.leader()
  if (leader === 0n || leader === member.identity.id) return undefined
  try {
    return await member.peerCalls.ask(leader, PROGRESS_CALL, undefined)
  } catch (error) {
    // A leader that saves no changes needs no history.
    return isUnknownCall(error) ? { heldRevision: member.store.revision } : undefined
  }
}
