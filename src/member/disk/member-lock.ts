import { DiskError, SILENT_LOG } from '../../base/index.ts'
import { createLevelDisk } from './level/level-disk.ts'

/** Whether a process has the member in `folder` open, which holds its log. */
export async function isMemberLocked(folder: string): Promise<boolean> {
  try {
    const store = await createLevelDisk(folder, SILENT_LOG).open('log')
    await store.close()
    return false
  } catch (error) {
    // Only a lock counts: damaged data is not in use.
    return error instanceof DiskError && error.code === 'locked'
  }
}
