import { errorText, type TermStart } from '../../../base/index.ts'
import { ifExists } from '../../../os/index.ts'
import { backupName, takeBackup, type BackupStorage } from '../archive/index.ts'
import type { BackupFileChunks, BackupLocationScanResult } from '../archive/index.ts'
import { pruneChains } from './chain-list.ts'
import { writeHead } from './head.ts'
import { markLostHistory } from './lost-history.ts'

/**
 * Like `takeBackup`, and deletes the chains of the snapshots that are gone. The store's `terms`
 * show which backups have writes that it has lost.
 */
export async function takeSnapshot(
  place: BackupStorage,
  { terms, ...order }: Parameters<typeof takeBackup>[1] & { readonly terms: readonly TermStart[] },
  snapshot: BackupFileChunks,
  signal: AbortSignal,
): Promise<BackupLocationScanResult> {
  const { origin } = order
  const faults = new Set<string>()
  const prune = (time: number, which: 'all' | 'empty'): Promise<unknown> =>
    ifExists(pruneChains(place, { ...origin, time }, which)).catch((error: unknown) => {
      faults.add(`cannot delete old changes: ${errorText(error)}`)
    })
  // An attempt that was killed has left the start of a chain.
  await prune(origin.time - 1, 'empty')
  await ifExists(markLostHistory(place, origin, terms))
  const taken = await takeBackup(place, order, snapshot, signal).catch(async (error: unknown) => {
    if (!signal.aborted) await prune(origin.time, 'empty')
    throw error
  })
  const { revision, time } = origin
  await writeHead(place, { snapshot: backupName(origin), revision, index: 0, time }).catch(
    (error: unknown) => faults.add(`cannot record how far the backups reach: ${errorText(error)}`),
  )
  await prune(origin.time, 'all')
  return { ...taken, warnings: [...taken.warnings, ...faults] }
}
