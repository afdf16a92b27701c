// Snapshot files of members that do not run.
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { showId, SILENT_LOG } from '../../base/index.ts'
import { createLevelDisk, openStateStore, readCurrent, readIdentity } from '../member/index.ts'
import { readStoreIdentity } from '../member/index.ts'
import { realClock } from '../../os/index.ts'
import { adoptEtcdData } from './adopt/index.ts'
import { BackupError } from './errors.ts'
import { receiveBackup, type SnapshotRpcResponseStream } from './save-backup.ts'
import { writeBackup, type BackupPiece } from './write-backup.ts'

/**
 * Saves what a stopped member of Keelson has applied. After a crash, its log may hold later writes.
 * Throws `noMember`, or DiskError `locked` if the member is running.
 */
export async function saveStoppedMember(dataDir: string, file: string): Promise<void> {
  const disk = createLevelDisk(join(dataDir, 'member'), SILENT_LOG)
  const ids = await readIdentity(disk)
  if (ids === undefined) throw new BackupError('noMember', `${dataDir} holds no member`)
  const owner = { clusterId: showId(ids.clusterId), identity: await readStoreIdentity(disk) }
  const state = await openStateStore(disk, (await readCurrent(disk)).path)
  const pinned = state.snapshot()
  try {
    await receiveBackup(withoutVersion(writeBackup(pinned, owner, realClock, '')), file, () => {})
  } finally {
    await pinned.close()
    await state.close()
  }
}

/**
 * Saves all writes in the data directory of a stopped etcd, also those that only its WAL has. It
 * works in a folder beside `file`, and writes nothing into `dataDir`. Throws `AdoptionError`.
 */
export async function saveStoppedEtcd(dataDir: string, file: string): Promise<void> {
  const scratch = await mkdtemp(join(dirname(file), 'etcd-'))
  try {
    await mkdir(join(scratch, 'member'))
    for (const name of ['snap', 'wal']) {
      await symlink(resolve(dataDir, 'member', name), join(scratch, 'member', name))
    }
    await adoptEtcdData({ dataDir: scratch, walDir: '', forceNewCluster: true }, SILENT_LOG)
    await saveStoppedMember(scratch, file)
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}

async function* withoutVersion(pieces: AsyncIterable<BackupPiece>): SnapshotRpcResponseStream {
  for await (const piece of pieces) yield { ...piece, version: '' }
}
