import { DiskError } from '../../../../base/index.ts'
import { DAMAGE_ADVICE } from '../../../raft/log/index.ts'
import type { TornWalTail } from '../values/open-values.ts'
import { namesIn, readIfThere, walFiles } from './files.ts'
import { inspectWal, type WalFileSummary } from './format/wal.ts'

/**
 * Checks a LevelDB directory, before it is opened, for damage that LevelDB ignores: it skips
 * corrupt records, and starts empty without its CURRENT file. Returns a torn tail, and throws a
 * `damaged` {@link DiskError} for anything worse. With `isPromised` every write may have been
 * acknowledged, so a modified last batch is damage too.
 */
export async function checkLevelWal(
  folder: string,
  isPromised = false,
): Promise<TornWalTail | undefined> {
  await checkCurrent(folder)
  let torn: TornWalTail | undefined
  let before: WalFileSummary | undefined
  for (const file of await walFiles(folder)) {
    const bytes = await readIfThere(file)
    if (bytes === undefined) continue
    const report = inspectWal(bytes)
    const { verdict } = report
    if (verdict.type === 'damaged') throw damage(file, verdict.offset, verdict.fault)
    if (report.batches > 0 && before !== undefined && !joins(before, report)) {
      throw damage(file, 0, 'it does not continue the file before it')
    }
    if (verdict.type === 'torn') {
      const { bytes: cut, how, offset } = verdict
      if (isPromised && how === 'changed') throw damage(file, offset, 'the last batch was changed')
      // Of two torn files, report the one that may have held acknowledged data.
      if (torn?.how !== 'zeroed') torn = { file, offset, bytes: cut, how }
    }
    before = report
  }
  return torn
}

function damage(file: string, offset: number, fault: string): DiskError {
  const text = `${file} is damaged at byte ${offset} (${fault}); ${DAMAGE_ADVICE}`
  return new DiskError('damaged', text)
}

/**
 * LevelDB does not sync a file when it moves on to the next. A power loss can therefore drop
 * batches from its end while later batches survive. A store with such a hole must not be opened.
 */
function joins(before: WalFileSummary, after: WalFileSummary): boolean {
  if (before.nextSequence !== undefined) return before.nextSequence === after.firstSequence
  return before.verdict.type === 'whole'
}

async function checkCurrent(folder: string): Promise<void> {
  const names = await namesIn(folder)
  // A crash while the store was made leaves a manifest alone, which is no loss.
  if (names.includes('CURRENT') || !names.some((name) => /\.(ldb|log|sst|val)$/.test(name))) return
  throw new DiskError('damaged', `${folder} has lost its file CURRENT; ${DAMAGE_ADVICE}`)
}
