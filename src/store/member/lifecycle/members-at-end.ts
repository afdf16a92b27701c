import { changeMembers, MembershipError, type MemberSet } from '../../state/membership/index.ts'
import { codec } from '../../../proto/index.ts'
import type { DurableLog } from '../../raft/log/index.ts'
import { isAheadOfLog } from '../disk/finish-install.ts'
import type { OpenedStateMachine } from '../disk/state.ts'

const SCAN_BYTES = 1024 * 1024

const contextCodec = codec('keelson.membership.ChangeContext')

/** The current and removed members, assuming that the whole log is committed. */
export function membersAtEnd(
  raftLog: DurableLog,
  machine: OpenedStateMachine['machine'],
): MemberSet {
  const { appliedIndex, cluster } = machine
  let set: MemberSet = {
    members: new Map(cluster.members().map((member) => [member.ID, member])),
    removed: new Set(cluster.removed()),
  }
  if (isAheadOfLog(machine, raftLog)) return set
  const end = raftLog.lastIndex() + 1
  for (let index = Math.max(appliedIndex + 1, raftLog.firstIndex()); index < end;) {
    const entries = raftLog.entries(index, end, SCAN_BYTES)
    for (const entry of entries) {
      if (entry.type !== 'conf') continue
      const record = entry.data.length === 0 ? undefined : contextCodec.decode(entry.data)
      try {
        set = changeMembers(set, entry.change.steps, record)
      } catch (error) {
        // Apply will refuse this change in the same way.
        if (!(error instanceof MembershipError)) throw error
      }
    }
    index += entries.length
  }
  return set
}
