import type { MemberMetricDefinition } from './member-metrics.ts'

/** What one member knows of the scheduled backups. */
export interface BackupMetrics {
  readonly lastSuccessSeconds: number
  readonly lastSizeBytes: number
  readonly failures: number
  readonly lastFailureSeconds: number
  readonly lastProofSeconds: number
  readonly damaged: number
  readonly intervalSeconds: number
  readonly changesIntervalSeconds: number
  readonly unsavedSeconds: number
}

/** The metrics of a member with scheduled backups. A gauge's maximum is the cluster's value. */
export function backupMetricDefinitions(
  read: () => BackupMetrics,
): readonly MemberMetricDefinition[] {
  return [
    {
      name: 'keelson_backup_last_success_timestamp_seconds',
      type: 'gauge',
      help: 'When the newest verified backup that this member knows of began; 0 if there is none.',
      read: () => read().lastSuccessSeconds,
    },
    {
      name: 'keelson_backup_last_size_bytes',
      type: 'gauge',
      help: 'Size of the newest verified backup; 0 on members other than the leader.',
      read: () => read().lastSizeBytes,
    },
    {
      name: 'keelson_backup_failures_total',
      type: 'counter',
      help: 'Number of attempts at a backup that have failed on this member.',
      read: () => read().failures,
    },
    {
      name: 'keelson_backup_last_failure_timestamp_seconds',
      type: 'gauge',
      help: 'When an attempt at a backup last failed on this member or its leader; 0 if none has.',
      read: () => read().lastFailureSeconds,
    },
    {
      name: 'keelson_backup_last_proof_timestamp_seconds',
      type: 'gauge',
      help: 'When a backup of the store was last proven; 0 if this member knows of no proof.',
      read: () => read().lastProofSeconds,
    },
    {
      name: 'keelson_backup_damaged_files',
      type: 'gauge',
      help: 'Number of files of the backups that are damaged or missing.',
      read: () => read().damaged,
    },
    {
      name: 'keelson_backup_interval_seconds',
      type: 'gauge',
      help: 'Longest time between two backups by the schedule.',
      read: () => read().intervalSeconds,
    },
    {
      name: 'keelson_backup_changes_interval_seconds',
      type: 'gauge',
      help: 'Time between two saves of the changes; 0 if only snapshots are saved.',
      read: () => read().changesIntervalSeconds,
    },
    {
      name: 'keelson_backup_unsaved_seconds',
      type: 'gauge',
      help: 'Seconds of changes that a loss of all disks would lose now.',
      read: () => read().unsavedSeconds,
    },
  ]
}
