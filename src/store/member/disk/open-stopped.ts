import type { MemberDataDisk } from '../../../base/index.ts'
import { openRaftLog } from '../../raft/log/index.ts'
import type { DataDirIdentity } from './data-dir.ts'
import { LOG_PATH, type OpenedMember } from './open-member.ts'
import { loadState, readCurrent } from './state.ts'

/** Opens the log and the state of a stopped member as they are, without a repair, for `use`. */
export async function withStoppedMember<Result>(
  disk: MemberDataDisk,
  identity: DataDirIdentity,
  use: (member: OpenedMember) => Promise<Result>,
): Promise<Result> {
  const store = await disk.open('log')
  const opening = openRaftLog(store, { path: LOG_PATH, snapshot: () => undefined })
  const raftLog = await opening.catch(async (error: unknown) => {
    await store.close()
    throw error
  })
  try {
    const { path, receivedAt } = await readCurrent(disk)
    const isThere = await disk.exists(path)
    const state = await loadState(disk, path, receivedAt)
    try {
      return await use({ identity, raftLog, state })
    } finally {
      await state.backend.close()
      // An empty store left here would hide the loss from the next start.
      if (!isThere) await disk.remove(path)
    }
  } finally {
    await raftLog.close()
  }
}
