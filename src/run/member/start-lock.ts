import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { createServer } from 'node:net'
import { DiskError } from '../../base/index.ts'
import { hasCode } from '../../os/index.ts'

/**
 * Keeps other starts out of a data directory until the member holds LevelDB's lock for good.
 * Throws DiskError `locked` if another process is starting there.
 *
 * A first start closes its log and opens it again, and a second start could delete the new log in
 * between. The lock is a socket without a file, which the kernel releases with the process. Only
 * Linux has those.
 */
export async function lockAgainstStarts(dataDir: string): Promise<{ close(): void }> {
  if (process.platform !== 'linux') return { close: () => {} }
  const { dev, ino } = await stat(dataDir, { bigint: true })
  const lock = createServer((socket) => socket.destroy())
  try {
    lock.listen({ path: `\0keelson-data-dir-${dev}-${ino}`, exclusive: true })
    await once(lock, 'listening')
    return lock
  } catch (cause) {
    if (!hasCode(cause, 'EADDRINUSE')) throw cause
    const text = `${dataDir} is in use by another process: stop that one, or use another directory`
    throw new DiskError('locked', text, { cause })
  }
}
