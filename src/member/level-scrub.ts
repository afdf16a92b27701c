import type { ScrubbedFile } from '../base/index.ts'
import { inspectWal, isSound, tableFault } from '../raftlog/index.ts'
import { readIfThere, walFiles } from './level-files.ts'
import { damage, pathOf, readManifest } from './level-tables.ts'

/**
 * Checks the files of a LevelDB directory that is open, see `DiskStore.scrubFiles`. All that a
 * write-ahead file holds is in memory as well: `flush` writes that to a table, and the file goes.
 * A file that is gone meanwhile was replaced by others.
 */
export async function* scrubLevelFiles(
  folder: string,
  flush: () => Promise<void>,
): AsyncGenerator<ScrubbedFile> {
  for (const file of await walFiles(folder)) {
    const bytes = await readIfThere(file)
    if (bytes === undefined) continue
    const isDamaged = !isSound(inspectWal(bytes).verdict)
    if (isDamaged) await flush()
    yield { file, bytes: bytes.length, isMended: isDamaged }
  }
  const live = await readManifest(folder)
  if (live?.isSound !== true) throw damage(folder, 'its manifest does not read')
  for (const number of live.tables.keys()) {
    const file = pathOf(folder, number, 'ldb')
    const bytes = await readIfThere(file)
    if (bytes === undefined) continue
    const fault = tableFault(bytes)
    if (fault !== undefined) throw damage(file, fault)
    yield { file, bytes: bytes.length, isMended: false }
  }
}
