import { join } from 'node:path'
import { SILENT_LOG } from '../../base/index.ts'
import { createLevelDisk, isInitialised, readCurrent } from '../member/index.ts'
import { BackupError } from './errors.ts'

/**
 * Returns a stopped member's free space to the file system. Throws `noMember`, or DiskError
 * `locked` if the member is running.
 */
export async function defragmentData(dataDir: string): Promise<void> {
  const disk = createLevelDisk(join(dataDir, 'member'), SILENT_LOG)
  if (!(await isInitialised(disk))) {
    throw new BackupError('noMember', `${dataDir} holds no member: give a member's --data-dir`)
  }
  const { path } = await readCurrent(disk)
  // The log stays open throughout, because its lock keeps a starting member out.
  const log = await disk.open('log')
  try {
    await log.compact()
    const state = await disk.open(path)
    try {
      await state.compact()
    } finally {
      await state.close()
    }
  } finally {
    await log.close()
  }
}
