import { stat } from 'node:fs/promises'
import type { Log } from '../../base/index.ts'

/**
 * Warns if other users can access the member directory, which holds all keys and password hashes. A
 * copy or a volume mount can loosen its mode. Also warns if they can write to the data directory,
 * because they could then replace the member directory.
 */
export async function warnOfOpenFolders(dataDir: string, folder: string, log: Log): Promise<void> {
  const dangers = [
    { path: dataDir, bits: 0o022, action: 'replace' },
    { path: folder, bits: 0o077, action: 'read' },
  ]
  for (const { path, bits, action } of dangers) {
    const mode = (await stat(path)).mode & 0o777
    if ((mode & bits) === 0) continue
    log.warn(`other users may ${action} this member's data: run chmod 700 on the directory`, {
      path,
      mode: mode.toString(8),
    })
  }
}
