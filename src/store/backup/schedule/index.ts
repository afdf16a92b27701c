/**
 * backup/schedule: decides when a member takes a backup.
 *
 * Only the leader takes backups, and the files at the destination say when the last one was taken.
 * Members therefore need no record in common, and nothing is written to the store. It does no I/O.
 */
export { LeaderBackups, leads, wholeSeconds, type LeaderBackupParts } from './leader-backups.ts'
export { parseSchedule, type BackupSchedule } from './schedule.ts'
export { BackupScheduler, type BackupSchedulerOperations, type LastBackup } from './scheduler.ts'
