import { stat } from 'node:fs/promises'
import type { Log } from '../../base/index.ts'

/**
 * Says so where others than its owner may look into a member's folder: a copy, a volume or a hand
 * may have opened it. In it are all keys, and the hashes of passwords. And where they may write to
 * the data directory around it, since they could put another folder in its place.
 */
export async function warnOfOpenFolders(dataDir: string, folder: string, log: Log): Promise<void> {
  const dangers = [
    { path: dataDir, bits: 0o022, deed: 'replace' },
    { path: folder, bits: 0o077, deed: 'read' },
  ]
  for (const { path, bits, deed } of dangers) {
    const mode = (await stat(path)).mode & 0o777
    if ((mode & bits) === 0) continue
    log.warn(`others than the owner may ${deed} the data of this member: chmod 700 is right`, {
      path,
      mode: mode.toString(8),
    })
  }
}
