import type { Log } from '../../../base/index.ts'
import type { DurableLog } from '../../raft/log/index.ts'
import { stateMeta, type OpenedStateMachine } from './state.ts'

/**
 * Completes a snapshot install that crashed after switching the state but before updating the log.
 * The log may extend past the state, with a deposed leader's entries that the state rules out.
 */
export async function finishInstall(
  state: OpenedStateMachine,
  raftLog: DurableLog,
  log: Log,
): Promise<void> {
  const snapshot = stateMeta(state)
  // If the state was not just received, the log has lost entries, and `start` refuses it.
  if (snapshot.index !== state.receivedAt || !isAheadOfLog(state.machine, raftLog)) return
  log.info('Recovering from snapshot backend', { 'snapshot-index': snapshot.index })
  await raftLog.append([{ entries: [], hardState: undefined, snapshot, replies: [] }])
}

/** Whether the state includes an entry that the log lacks, and so supersedes the whole log. */
export function isAheadOfLog(
  { appliedIndex, appliedTerm }: OpenedStateMachine['machine'],
  raftLog: DurableLog,
): boolean {
  const isTruncated = appliedIndex < raftLog.firstIndex() - 1
  return !isTruncated && raftLog.term(appliedIndex) !== appliedTerm
}
