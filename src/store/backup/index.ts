/**
 * backup: the backups that a store takes of itself.
 *
 * - archive/: keeps snapshot files in a folder or an S3 bucket.
 * - changes/: the continuous backup.
 * - schedule/: decides when the leader takes a backup.
 * - password/: tries a password on what a place already holds.
 * - verify/: proves backups by checksums and trial restores.
 * - jobs/: runs all of these for a member, in child processes.
 * - history/: reads compacted history from the backups.
 *
 * It never deletes another store's files, and knows saved volumes only through interfaces.
 */
export type { ObjectBackups } from './jobs/member-backups.ts'
