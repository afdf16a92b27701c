import type { ScrubbedFile } from '../../../../base/index.ts'
import { readIfReadable, readIfThere } from './files.ts'
import { damage, pathOf, readManifest } from './tables.ts'
import type { LevelDbLiveFiles } from './format/manifest.ts'
import { tableFault } from './format/table.ts'
import { inspectWal, isSound } from './format/wal.ts'

/**
 * Checks the files of a LevelDB directory that is open, see `OrderedKeyValueDb.scrubFiles`. All
 * that a write-ahead file holds is in memory as well: `flush` writes that to a table, and the file
 * goes.
 */
export async function* scrubLevelFiles(
  folder: string,
  flush: () => Promise<void>,
): AsyncGenerator<ScrubbedFile> {
  // A later write-ahead file exists only briefly, while this one is flushed to a table.
  const { firstLog } = await liveIn(folder)
  const wal = pathOf(folder, firstLog, 'log')
  const isNeeded = async () => (await liveIn(folder)).firstLog === firstLog
  const written = await readIfReadable(wal)
  const isDamaged = written === undefined ? await isNeeded() : !isSound(inspectWal(written).verdict)
  if (isDamaged) await flush()
  // LevelDB does not report a failed flush.
  if (isDamaged && (await isNeeded())) throw damage(wal, 'it is unreadable, and was not replaced')
  yield { file: wal, bytes: written?.length ?? 0, isMended: isDamaged }

  for (const number of (await liveIn(folder)).tables.keys()) {
    const file = pathOf(folder, number, 'ldb')
    const bytes = await readIfThere(file)
    // A compaction may have replaced it meanwhile.
    const isLost = bytes === undefined && (await liveIn(folder)).tables.has(number)
    const fault = isLost ? 'it is gone' : bytes && tableFault(bytes)
    if (fault !== undefined) throw damage(file, fault)
    yield { file, bytes: bytes?.length ?? 0, isMended: false }
  }
}

async function liveIn(folder: string): Promise<LevelDbLiveFiles> {
  const live = await readManifest(folder)
  if (live?.isSound !== true) throw damage(folder, 'its manifest is unreadable')
  return live
}
