import { readIfPresent, readStart, type BackupStorage } from '../archive/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { faultOfSealed } from './chain-file.ts'
import { listChain } from './chain-list.ts'
import { chainFileText } from './names.ts'
import { brokenAt, loadAhead, strayFault } from './read-changes.ts'

/**
 * Reads all files of a snapshot's chain, which needs no password. `bytes` is 0 if it has read none,
 * because they are more than `bytesMax`. A chain that has expired meanwhile has no fault.
 */
export async function checkChain(
  place: BackupStorage,
  snapshot: string,
  bytesMax = Infinity,
): Promise<{ readonly bytes: number; readonly fault?: string }> {
  let bytes = 0
  try {
    const chain = await listChain(place, snapshot)
    if (chain === undefined || chain.bytes > bytesMax) return { bytes }
    bytes = chain.bytes
    let reached: Parameters<typeof brokenAt>[1] = chain.start
    for await (const file of loadAhead(chain.folder, chain.files, readIfPresent)) {
      const fault = faultOfSealed(chain.id, file.name, file.bytes)
      if (fault)
        throw brokenAt(`${chain.folder.locate(chainFileText(file.name))} ${fault}`, reached)
      reached = file.name.to
    }
    if (chain.stray === undefined) return { bytes }
    throw brokenAt(await strayFault(chain, chain.stray, readIfPresent), chain.end)
  } catch (error) {
    if (!(error instanceof BackupError)) throw error
    const isGone = (await readStart(place, snapshot)) === undefined
    return isGone ? { bytes } : { bytes, fault: error.message }
  }
}
