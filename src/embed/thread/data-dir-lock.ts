import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { createServer } from 'node:net'
import { locks } from 'node:worker_threads'
import { errorText } from '../../base/index.ts'
import { hasCode, makeFolder } from '../../os/index.ts'
import { EmbedError } from '../error.ts'

/**
 * Creates the data directory, and keeps other members out where LevelDB's lock does not. Resolves
 * with a function to call once the member has its stores open. Rejects with an EmbedError.
 */
export async function lockDataDir(dataDir: string): Promise<() => void> {
  const { dev, ino } = await makeFolder(dataDir)
    .then(() => stat(dataDir, { bigint: true }))
    .catch((cause: unknown) => {
      const text = `cannot use ${dataDir} as a data directory: ${errorText(cause)}`
      throw new EmbedError('badDataDir', text, { cause })
    })
  const name = `keelson-data-dir-${dev}-${ino}`
  const inUse = (text: string): EmbedError =>
    new EmbedError('dataDirInUse', `${dataDir} is in use by ${text}`)
  if (!(await lockAgainstThreads(name))) {
    throw inUse('another member in this process: close that one, or use another directory')
  }
  const unlock = await lockAgainstStarts(name)
  if (unlock === undefined) throw inUse('another process: stop that one, or use another directory')
  return unlock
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

/**
 * Resolves with a function that unlocks, or with undefined if another process is starting here.
 *
 * A first start closes its log and opens it again. Copies of a program, as under `node:cluster`,
 * start at the same moment, and one could delete the other's new log in between. The lock is a
 * socket without a file, which the kernel releases with the process. Only Linux has those.
 */
async function lockAgainstStarts(name: string): Promise<(() => void) | undefined> {
  if (process.platform !== 'linux') return () => {}
  const lock = createServer((socket) => socket.destroy())
  try {
    await once(lock.listen({ path: `\0${name}`, exclusive: true }), 'listening')
  } catch (error) {
    if (hasCode(error, 'EADDRINUSE')) return undefined
    throw error
  }
  return () => void lock.close()
}
