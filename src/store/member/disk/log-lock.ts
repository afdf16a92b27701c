import { DiskError, type MemberDataDisk } from '../../../base/index.ts'

/** The error with which the log refuses to open, if another member holds it. */
export async function lockErrorOf(disk: MemberDataDisk): Promise<DiskError | undefined> {
  try {
    await (await disk.open('log')).close()
    return undefined
  } catch (error) {
    // Only a lock counts: a log that is damaged or unfinished is not in use.
    return error instanceof DiskError && error.code === 'locked' ? error : undefined
  }
}
