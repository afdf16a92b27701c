import { stat } from 'node:fs/promises'
import { locks } from 'node:worker_threads'
import { errorText } from '../../../base/index.ts'
import { makeFolder } from '../../../os/index.ts'
import { EmbedError } from '../error.ts'

/**
 * Creates the data directory, and keeps the other members of this process out of it. Rejects with
 * an EmbedError.
 */
export async function lockDataDir(dataDir: string): Promise<void> {
  const { dev, ino } = await makeFolder(dataDir)
    .then(() => stat(dataDir, { bigint: true }))
    .catch((cause: unknown) => {
      const text = `cannot use ${dataDir} as a data directory: ${errorText(cause)}`
      throw new EmbedError('badDataDir', text, { cause })
    })
  if (await lockAgainstThreads(`keelson-data-dir-${dev}-${ino}`)) return
  const text = 'another member in this process: close that one, or use another directory'
  throw new EmbedError('dataDirInUse', `${dataDir} is in use by ${text}`)
}

/**
 * Takes a lock until this thread ends, or resolves with false if another thread has it.
 *
 * LevelDB's lock is a POSIX record lock, which belongs to the process. A second member here would
 * get it through another path to the directory. Through the same path it would be refused, but
 * would close the lock file, and so release the first member's lock.
 */
function lockAgainstThreads(name: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const holdForever = (lock: unknown): Promise<never> | undefined => {
      resolve(lock !== null)
      return lock === null ? undefined : new Promise(() => {})
    }
    locks.request(name, { ifAvailable: true }, holdForever).catch(reject)
  })
}
