import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { KeelsonError, SILENT_LOG, type MemberDataDisk } from '../../base/index.ts'
import { createLevelDisk, logLine, openStateStore, readCurrent } from '../member/index.ts'
import { readHardState, readLog } from '../raft/log/index.ts'
import { readStateMeta } from '../state/apply/index.ts'

/** The directory holds no Raft log. */
export class NoLogError extends KeelsonError<'noLog'> {}

/** The log of a stopped member. The store's lock keeps writers out. */
export async function* stoppedLog(dataDir: string): AsyncGenerator<string, void, void> {
  const folder = join(dataDir, 'member')
  await access(join(folder, 'log')).catch((cause: unknown) => {
    const text = `${dataDir} holds no member's log: give a member's --data-dir`
    throw new NoLogError('noLog', text, { cause })
  })
  const disk = createLevelDisk(folder, SILENT_LOG)
  const store = await disk.open('log')
  try {
    // The log's commit index may lag behind the state, and every applied entry is committed.
    const committed = Math.max(readHardState(store, 'log').commit, await appliedIndex(disk))
    for await (const entry of readLog(store, 'log')) {
      if (entry.index <= committed) yield logLine(entry)
    }
  } finally {
    await store.close()
  }
}

/** The applied index of the member's current state; 0 without a state. */
async function appliedIndex(disk: MemberDataDisk): Promise<number> {
  const { path } = await readCurrent(disk)
  if (!(await disk.exists(path))) return 0
  const store = await openStateStore(disk, path)
  try {
    return readStateMeta((key) => store.get(key)).index
  } finally {
    await store.close()
  }
}
