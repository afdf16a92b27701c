import type { Log } from '../../base/index.ts'
import type { RaftLog } from '../../raft/log/index.ts'
import { stateMeta, type State } from '../disk/state.ts'

/**
 * A crash between swapping a received state in and telling the log: the log is told now. It may
 * reach further than the state, with entries of a deposed leader that the state rules out.
 */
export async function finishInstall(state: State, raftLog: RaftLog, log: Log): Promise<void> {
  const snapshot = stateMeta(state)
  // A log behind a state that was not just received has lost entries: `start` refuses it.
  if (snapshot.index !== state.receivedAt || !isAheadOfLog(state.machine, raftLog)) return
  log.info('Recovering from snapshot backend', { 'snapshot-index': snapshot.index })
  await raftLog.append([{ entries: [], hardState: undefined, snapshot, replies: [] }])
}

/** Whether a state has an entry that the log never had, or has lost: it outdates all the log. */
export function isAheadOfLog(
  { appliedIndex, appliedTerm }: State['machine'],
  raftLog: RaftLog,
): boolean {
  const isTruncated = appliedIndex < raftLog.firstIndex() - 1
  return !isTruncated && raftLog.term(appliedIndex) !== appliedTerm
}
