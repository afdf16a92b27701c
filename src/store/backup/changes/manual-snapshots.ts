import { ArchiveError, idsOf, owns } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupOwner, BackupStorage } from '../archive/index.ts'
import { SnapshotFileReader } from '../../snapshot/snapshot-file-reader.ts'
import { EtcdDatabase } from '../../snapshot/etcd-database.ts'
import { wayTo } from './head.ts'
import { pointText } from './position.ts'
import type { ReachableBackup } from './reach.ts'

/**
 * Throws `noBackup` if a manual snapshot may have a later state than the scheduled backups. Its
 * revision tells, if it is a plain file of the same store on this machine. Otherwise there is only
 * the time of its last change, which may be the day on which it was copied.
 */
export async function refuseNewerManual(
  place: BackupStorage,
  all: readonly BackupCatalogEntry[],
  last: ReachableBackup,
  isLocal: boolean,
): Promise<void> {
  const { backup, end } = last
  for (const { name, time } of all.filter(({ origin }) => origin === undefined).toReversed()) {
    const path = place.locate(name)
    const revision = isLocal
      ? await revisionIn(path, backup.owner).catch(() => undefined)
      : undefined
    if (revision === undefined ? time <= end.time : revision <= end.revision) continue
    const text = `${path} may be newer than the scheduled backups, which end at ${pointText(end)}`
    const ways = `to restore it, name that file; to restore those, ${wayTo(place, last)}`
    throw new ArchiveError('noBackup', `${text}; ${ways}`)
  }
}

/** Undefined if the snapshot is of another store. */
async function revisionIn(
  path: string,
  store: BackupOwner | undefined,
): Promise<number | undefined> {
  const file = await SnapshotFileReader.open(path)
  try {
    const snapshot = new EtcdDatabase(file)
    const owner = snapshot.owner()
    return store && owner && owns(store, idsOf(owner)) ? snapshot.revision() : undefined
  } finally {
    await file.close()
  }
}
