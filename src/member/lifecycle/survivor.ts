import type { Disk } from '../../base/index.ts'
import type { Member as MemberRecord } from '../../proto/index.ts'
import { openRaftLog, type RaftLog } from '../../raft/log/index.ts'
import { DataDirError, type DataDirIdentity } from '../disk/data-dir.ts'
import { removeRebuildMarker } from '../repair/rebuild-marker.ts'
import { isAheadOfLog } from './finish-install.ts'
import { forgetCut, readCut } from '../repair/log-cut.ts'
import { membersAtEnd } from './members-at-end.ts'
import { VoteFile } from '../disk/vote-file.ts'
import { makeOnlyMember } from './force-new-cluster.ts'
import { loadState, readCurrent, type State } from '../disk/state.ts'
import { readMember } from './upgrade-data.ts'

/** What the directory of a member that does not run holds. */
export interface Survivor extends DataDirIdentity {
  /** The last entry of its log: who has the highest term, then index, has all that was promised. */
  readonly lastTerm: number
  readonly lastIndex: number
  /** The store's revision, and the entry that it stands at: later ones may add to it. */
  readonly revision: number
  readonly applied: number
  /** Who belongs to the cluster, and who no longer does, if all of that log counts. */
  readonly members: readonly MemberRecord[]
  readonly removed: ReadonlySet<bigint>
  /** What its log is known to have lost, in words. */
  readonly loss: string | undefined
  /** Nothing at all is in its log, or it has none. */
  readonly isLogEmpty: boolean
}

/** Looks into a member's disk, and changes nothing of what it says. */
export function readSurvivor(disk: Disk): Promise<Survivor> {
  return withParts(disk, async ({ identity, raftLog, state }) => {
    const { appliedIndex: applied, appliedTerm, store } = state.machine
    const { members, removed } = membersAtEnd(raftLog, state.machine)
    const logIsLast = !isAheadOfLog(state.machine, raftLog)
    return {
      ...identity,
      lastTerm: logIsLast ? (raftLog.term(raftLog.lastIndex()) ?? 0) : appliedTerm,
      lastIndex: logIsLast ? raftLog.lastIndex() : applied,
      revision: store.revision,
      applied,
      members: [...members.values()],
      removed,
      loss:
        (await readCut(disk))?.loss ?? (logIsLast ? undefined : 'its log ends before its state'),
      isLogEmpty: raftLog.hardState().term === 0,
    }
  })
}

/** Makes the member that lives there the only one of its cluster; answers who is removed. */
export function recoverAlone(disk: Disk): Promise<readonly bigint[]> {
  return withParts(disk, async ({ identity, raftLog, state }) => {
    const removed = await makeOnlyMember(raftLog, state, identity.memberId)
    // Its next start must not wait for the others to bring back what they alone had.
    await new VoteFile(disk, raftLog).begin()
    await removeRebuildMarker(disk)
    await forgetCut(disk)
    return removed
  })
}

interface Parts {
  readonly identity: DataDirIdentity
  readonly raftLog: RaftLog
  readonly state: State
}

async function withParts<Result>(
  disk: Disk,
  use: (parts: Parts) => Promise<Result>,
): Promise<Result> {
  const identity = await readMember(disk)
  if (identity === undefined) throw new DataDirError('noMember', 'no member lives there')
  const raftLog = await openRaftLog(await disk.open('log'), {
    path: 'member/log',
    snapshot: () => undefined,
  })
  try {
    const { path, receivedAt } = await readCurrent(disk)
    const isThere = await disk.exists(path)
    const state = await loadState(disk, path, receivedAt)
    try {
      return await use({ identity, raftLog, state })
    } finally {
      await state.backend.close()
      // An empty one in its place would hide from the next start that it is lost.
      if (!isThere) await disk.remove(path)
    }
  } finally {
    await raftLog.close()
  }
}
