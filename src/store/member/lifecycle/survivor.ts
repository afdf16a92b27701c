import type { MemberDataDisk, TermHistory } from '../../../base/index.ts'
import type { Member as MemberRecord } from '../../../proto/index.ts'
import { DataDirError, type DataDirIdentity } from '../disk/data-dir.ts'
import { removeRebuildMarker } from '../disk/rebuild-marker.ts'
import { isAheadOfLog } from '../disk/finish-install.ts'
import { forgetCut, readCut } from '../disk/cut-marker.ts'
import { isDamage, type OpenedMember } from '../disk/open-member.ts'
import { withStoppedMember } from '../disk/open-stopped.ts'
import { copyMember, setAside, within } from '../disk/set-aside.ts'
import { isDisplaced } from '../identity/displaced-marker.ts'
import type { MemberDeps } from '../options.ts'
import { membersAtEnd } from './members-at-end.ts'
import { VoteFile } from '../disk/vote-file.ts'
import { makeOnlyMember } from './force-new-cluster.ts'
import { readMember } from '../disk/migrations/format-4.ts'

/** A summary of a stopped member's directory. */
export interface Survivor extends DataDirIdentity {
  /** The last log entry. The member with the highest term, then index, is the most complete. */
  readonly lastTerm: number
  readonly lastIndex: number
  /** The store's revision, and the entry that it stands at: later ones may add to it. */
  readonly revision: number
  readonly applied: number
  readonly history: TermHistory
  /** The current and removed members, assuming that the whole log is committed. */
  readonly members: readonly MemberRecord[]
  readonly removed: ReadonlySet<bigint>
  /** A description of what the log is known to have lost. */
  readonly loss: string | undefined
  /** It has stopped because another store expects a member at its address. */
  readonly isDisplaced: boolean
  /** The log is empty or missing. */
  readonly isLogEmpty: boolean
}

/** Inspects a stopped member's disk without changing its data. */
export function readSurvivor(disk: MemberDataDisk): Promise<Survivor> {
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
      history: state.machine.termHistory,
      members: [...members.values()],
      removed,
      loss:
        (await readCut(disk))?.loss ?? (logIsLast ? undefined : 'its log ends before its state'),
      isDisplaced: await isDisplaced(disk),
      isLogEmpty: raftLog.hardState().term === 0,
    }
  })
}

/** Makes the member on this disk the only one of its cluster. Returns the removed ids. */
export function recoverAlone(
  deps: Pick<MemberDeps, 'disk' | 'random'>,
): Promise<readonly bigint[]> {
  const { disk } = deps
  return withParts(disk, async (member) => {
    const { removed } = await makeOnlyMember(deps, member)
    // Reset the vote file, or the next start would wait for the others to restore lost entries.
    await new VoteFile(disk, member.raftLog).begin()
    await removeRebuildMarker(disk)
    return removed
  })
}

/**
 * Makes the data in the folder `name` the member's data again, after it has set the present data
 * aside. `recoverAlone` must follow. After a crash, both can be repeated.
 */
export async function takeBackSetAside(
  deps: Pick<MemberDeps, 'clock' | 'disk'>,
  name: string,
): Promise<void> {
  try {
    await withParts(deps.disk, async (member) => {
      if (member.state.machine.appliedIndex + member.raftLog.lastIndex() > 0)
        await setAside(deps, member)
    })
  } catch (cause) {
    if (!isDamage(cause)) throw cause
    const text = "the member's present data is damaged, so it cannot be set aside"
    const advice = 'move member/log and member/state-* away, and repeat this'
    throw new DataDirError('damaged', `${text}: ${advice}`, { cause })
  }
  await withParts(within(deps.disk, name), (member) => copyMember(member, deps))
  await forgetCut(deps.disk)
}

async function withParts<Result>(
  disk: MemberDataDisk,
  use: (member: OpenedMember) => Promise<Result>,
): Promise<Result> {
  const identity = await readMember(disk)
  if (identity === undefined) throw new DataDirError('noMember', 'the directory holds no member')
  return withStoppedMember(disk, identity, use)
}
