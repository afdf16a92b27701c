import type { MemberDataDisk } from '../../../base/index.ts'
import { openRaftLog } from '../../raft/log/index.ts'
import type { MemberDeps } from '../options.ts'
import { isInitialised, writeIdentity } from './data-dir.ts'
import { isAheadOfLog } from './finish-install.ts'
import type { OpenedMember } from './open-member.ts'
import { receiveState } from './receive-state.ts'
import { packRecords } from './snapshot-chunks.ts'
import { freeStatePath, makeCurrent, stateMeta } from './state.ts'

/** The name of a folder that holds a whole member, as it was before its data was replaced. */
export const SET_ASIDE = /^set-aside-(\d+)$/
const BATCH_BYTES = 4 * 1024 * 1024

type CopyDeps = Pick<MemberDeps, 'clock' | 'disk'>

/** The complete copies on a member's disk, the oldest first. */
export async function listSetAside(disk: MemberDataDisk): Promise<readonly string[]> {
  const names = (await disk.list('')).filter((name) => SET_ASIDE.test(name))
  const isComplete = await Promise.all(names.map((name) => isInitialised(within(disk, name))))
  return names.filter((_, at) => isComplete[at]).toSorted((a, b) => numberOf(a) - numberOf(b))
}

/** Copies a member into a new folder of its disk, and returns that folder's name. */
export async function setAside({ clock, disk }: CopyDeps, member: OpenedMember): Promise<string> {
  const name = `set-aside-${numberOf((await listSetAside(disk)).at(-1)) + 1}`
  // A crash may have left a part of a copy.
  await disk.remove(name)
  await copyMember(member, { clock, disk: within(disk, name) })
  return name
}

/** Replaces the state, the log and at last the identity on `disk`, none of which may be open. */
export async function copyMember(
  { identity, raftLog, state }: OpenedMember,
  deps: CopyDeps,
): Promise<void> {
  const { disk } = deps
  const snapshot = stateMeta(state)
  const pinned = await state.backend.snapshot()
  const path = await freeStatePath(disk)
  const copied = receiveState(deps, path, snapshot, packRecords(pinned))
  const copy = await copied.finally(() => pinned.close())
  await copy.backend.close()
  await disk.remove('log')
  await makeCurrent(disk, copy)
  const log = await openRaftLog(await disk.open('log'), { path: 'log', snapshot: () => undefined })
  try {
    const own = raftLog.hardState()
    const hardState = { ...own, term: Math.max(own.term, snapshot.term), commit: snapshot.index }
    await log.append([{ entries: [], hardState, snapshot, replies: [] }])
    const hasMore =
      !isAheadOfLog(state.machine, raftLog) && raftLog.firstIndex() <= snapshot.index + 1
    const end = hasMore ? raftLog.lastIndex() + 1 : 0
    for (let index = snapshot.index + 1; index < end;) {
      const entries = raftLog.entries(index, end, BATCH_BYTES)
      await log.append([{ entries, hardState: undefined, snapshot: undefined, replies: [] }])
      index += entries.length
    }
  } finally {
    await log.close()
  }
  await writeIdentity(disk, identity)
}

/** A folder of a disk, as a disk. */
export function within(disk: MemberDataDisk, folder: string): MemberDataDisk {
  const at = (path: string): string => (path === '' ? folder : `${folder}/${path}`)
  return {
    open: (path, visit) => disk.open(at(path), visit),
    exists: (path) => disk.exists(at(path)),
    list: (path) => disk.list(at(path)),
    remove: (path) => disk.remove(at(path)),
    readFile: (path) => disk.readFile(at(path)),
    writeFile: (path, bytes) => disk.writeFile(at(path), bytes),
    freeBytes: () => disk.freeBytes(),
  }
}

function numberOf(name: string | undefined): number {
  return Number(SET_ASIDE.exec(name ?? '')?.[1] ?? 0)
}
