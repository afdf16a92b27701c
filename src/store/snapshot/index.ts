/**
 * snapshot: converts between a member's state and etcd's files. It saves and restores snapshot
 * files, which are an etcd database (`bolt/`) followed by its SHA-256, and it adopts etcd's data
 * directory (`adopt/`). For a takeover, it also reads the current keys of a snapshot or of kine's
 * SQLite file.
 *
 * Invariants: etcd restored from a Keelson snapshot serves the same keys, revisions, versions and
 * leases, and so does Keelson restored from either's; all input is checked. A snapshot is written
 * from a pinned state, in slices, while writes go on, and memory does not grow with the state. A
 * saved file or restored directory gets its name only once it is complete and durable. This module
 * never changes the state it saves, overwrites data, or talks to a cluster.
 */
export { adoptEtcdData, AdoptionError } from './adopt/index.ts'
export {
  SnapshotFileReader,
  SUM_BYTES,
  type BackupProgressCallback,
} from './snapshot-file-reader.ts'
export { backupHash } from './backup-hash.ts'
export { backupStatus, type EtcdSnapshotFileStatus } from './backup-status.ts'
export { BoltError } from './bolt/index.ts'
export { defragmentData } from './defragment-data.ts'
export { BackupError, type BackupErrorCode } from './errors.ts'
export { EtcdDatabase, type BackupKeyWrite } from './etcd-database.ts'
export { readKine } from './kine.ts'
export { liveKeysIn, saveLiveKeys, type StoreKeyValuesAtRevision } from './live-keys.ts'
export { ownerOf, type BackupOwner } from './owner.ts'
export { refuseHalfRestored, restoreBackup, type RestoreBackupOptions } from './restore-backup.ts'
export type { StateRestoreCounts } from './restore-state.ts'
export { receiveBackup, saveBackup, type SavedBackup } from './save-backup.ts'
export { stampsOf } from './stamp-items.ts'
export { saveStoppedEtcd, saveStoppedMember } from './stopped-member.ts'
export { writeBackup, writeSnapshot, type BackupPiece } from './write-backup.ts'
