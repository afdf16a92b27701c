import { lostAfter, type TermStart } from '../../../base/index.ts'
import { backupsAmong, lostMarkName, owns } from '../archive/index.ts'
import type { BackupOwner, BackupStorage } from '../archive/index.ts'
import { reach, unlessBroken } from './reach.ts'

/**
 * Marks the store's backups that have writes which it has lost, because its disks were replaced by
 * older copies. Retention keeps those, and no reader takes them for the store's past.
 */
export async function markLostHistory(
  place: BackupStorage,
  store: BackupOwner,
  terms: readonly TermStart[],
): Promise<void> {
  for (const backup of backupsAmong(await place.list())) {
    if (!owns(store, backup.origin) || backup.lostAfter !== undefined) continue
    // Only a term that began later can show a loss, so most chains need no listing.
    if (lostAfter({ time: backup.time, revision: Infinity }, terms) === undefined) continue
    const { end } = (await reach(place, backup).catch(unlessBroken)) ?? { end: backup.origin }
    const revision = end && lostAfter(end, terms)
    if (revision === undefined) continue
    await place.write(lostMarkName(backup.name, revision), [Buffer.from(`${revision}\n`)])
  }
}
