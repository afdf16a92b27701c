import { SILENT_LOG } from '../../../base/index.ts'
import { createLevelDisk } from './level/level-disk.ts'
import { lockErrorOf } from './log-lock.ts'

/** Whether a process has the member in `folder` open, which holds its log. */
export async function isMemberLocked(folder: string): Promise<boolean> {
  return (await lockErrorOf(createLevelDisk(folder, SILENT_LOG))) !== undefined
}
