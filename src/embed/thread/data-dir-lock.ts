import { stat } from 'node:fs/promises'
import { locks } from 'node:worker_threads'
import { errorText } from '../../base/index.ts'
import { makeFolder } from '../../os/index.ts'
import { EmbedError } from '../error.ts'

/**
 * Creates the data directory, and keeps the other threads of this process out of it until this
 * thread ends. Rejects with an EmbedError.
 *
 * LevelDB's lock is a POSIX record lock, which belongs to the process. A second member here would
 * get it through another path to the directory. Through the same path it would be refused, but
 * would close the lock file, and so release the first member's lock.
 */
export async function lockDataDir(dataDir: string): Promise<void> {
  const { dev, ino } = await makeFolder(dataDir)
    .then(() => stat(dataDir, { bigint: true }))
    .catch((cause: unknown) => {
      const text = `cannot use ${dataDir} as a data directory: ${errorText(cause)}`
      throw new EmbedError('badDataDir', text, { cause })
    })
  const isGranted = await new Promise<boolean>((resolve, reject) => {
    const holdForever = (lock: unknown): Promise<never> | undefined => {
      resolve(lock !== null)
      return lock === null ? undefined : new Promise(() => {})
    }
    locks.request(`keelson:${dev}:${ino}`, { ifAvailable: true }, holdForever).catch(reject)
  })
  if (isGranted) return
  const text = 'is in use by another member in this process: close that one first'
  throw new EmbedError('dataDirInUse', `${dataDir} ${text}`)
}
