import { stat } from 'node:fs/promises'
import { DiskError } from '../../base/index.ts'
import { tryNamedLock, type ReleaseLock } from '../../os/index.ts'

/**
 * Keeps other processes from starting a member in a data directory. Throws DiskError `locked` if
 * one is already starting there. Does nothing on other systems than Linux.
 *
 * LevelDB's lock is not enough during a start. A first start closes its log and opens it again, and
 * a second start could delete the new log in between.
 */
export async function lockAgainstStarts(dataDir: string): Promise<ReleaseLock> {
  if (process.platform !== 'linux') return async () => {}
  const { dev, ino } = await stat(dataDir, { bigint: true })
  const unlock = await tryNamedLock(`keelson-data-dir-${dev}-${ino}`)
  if (unlock !== undefined) return unlock
  const text = `${dataDir} is in use by another process: stop that one, or use another directory`
  throw new DiskError('locked', text)
}
