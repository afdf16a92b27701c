/**
 * backup: a member's state as the file that etcd's tools call a snapshot, and back.
 *
 * The file is etcd's own database (`bolt/`), whose buckets are filled from a pinned state while
 * writes go on, and followed by its SHA-256. Invariants owned: a real etcd that is restored from it
 * serves the same keys, revisions, versions and leases; a state that is restored from a backup of
 * either serves them too; what is read is checked, and refused with a sentence. Work is done in
 * slices, and memory does not grow with the state; a file or a data directory has its name only
 * once it is whole and durable. It must never change the state that it writes down, write over
 * data, or talk to a cluster: it is handed what a member sends.
 */
export { adoptEtcdData, AdoptionError } from './adopt/index.ts'
export { BackupFile, type OnProgress } from './backup-file.ts'
export { backupHash } from './backup-hash.ts'
export { backupStatus, type BackupStatus } from './backup-status.ts'
export { defragmentData } from './defragment-data.ts'
export { BackupError, type BackupErrorCode } from './errors.ts'
export { EtcdBackup } from './etcd-backup.ts'
export { refuseHalfRestored, restoreBackup, type RestoreOptions } from './restore-backup.ts'
export type { RestoredState } from './restore-state.ts'
export { saveBackup, type SavedBackup } from './save-backup.ts'
export { writeBackup, type BackupPiece } from './write-backup.ts'
