import type { HardState, RaftStorageWrite } from '../../raft/core/index.ts'
import type { RaftLogPosition, DurableLog } from '../../raft/log/index.ts'
import { endOf, isNewer, type VoteFile, type RaftVoteRecord } from './vote-file.ts'

/**
 * Appends Raft's writes to the log of a running member, and keeps the vote file in step. That file
 * is written only for a new term, vote or snapshot, or if a leader shortens the log.
 */
export async function appendToLog(
  { raftLog, voteFile }: { readonly raftLog: DurableLog; readonly voteFile: VoteFile },
  writes: readonly RaftStorageWrite[],
): Promise<void> {
  const hardState = writes.findLast((write) => write.hardState !== undefined)?.hardState
  const snapshot = writes.findLast((write) => write.snapshot !== undefined)?.snapshot
  const end = snapshot ?? lowestEnd(raftLog, writes)
  // Save the lower end first, or a crash would leave a log that seems to have lost its tail.
  if (isNewer(voteFile.record.end, end)) await voteFile.update({ end })
  if (!changesTermOrVote(hardState, voteFile.record) && snapshot === undefined) {
    return raftLog.append(writes)
  }
  const { term, vote } = hardState ?? voteFile.record
  const done = await Promise.allSettled([
    voteFile.update({ term, vote, end }),
    raftLog.append(writes),
  ])
  for (const each of done) if (each.status === 'rejected') throw each.reason
}

/**
 * A position that the log reaches both before and after these writes: its current end, unless a
 * leader replaces that with entries of an earlier term.
 */
function lowestEnd(raftLog: DurableLog, writes: readonly RaftStorageWrite[]): RaftLogPosition {
  const end = endOf(raftLog)
  const last = writes.findLast(({ entries }) => entries.length > 0)?.entries.at(-1)
  return last !== undefined && isNewer(end, last) ? last : end
}

function changesTermOrVote(
  hardState: HardState | undefined,
  { term, vote }: RaftVoteRecord,
): boolean {
  return hardState !== undefined && (hardState.term !== term || hardState.vote !== vote)
}
