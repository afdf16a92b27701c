import type { BackupPoint } from '../../store/backup/changes/index.ts'
/** What `keelson restore` adds to the settings of `init` and `up`. */
export interface RestorePointChoice {
  readonly restoreTo?: BackupPoint | undefined
}
