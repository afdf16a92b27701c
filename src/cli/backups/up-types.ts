import type { ApiFlagTexts } from '../flags/api-flags.ts'
import type { BackupFlagTexts } from '../flags/backup-flags.ts'

/** The options of `keelson up` that backups depend on. */
export interface UpBackupOptions {
  readonly dataDir: string
  readonly objects: boolean
  readonly nodes?: number
  readonly runtime: string
  readonly restore?: string
  readonly apiFlags: ApiFlagTexts
  readonly backupFlags: BackupFlagTexts
}

/** What the backup flags and `--restore` mean for the start of `keelson up`. */
export interface UpBackups {
  /** For every member. */
  readonly flags: readonly string[]
  /** The nodes of the restored cluster, so that their pods come back. */
  readonly nodes: Partial<Pick<UpBackupOptions, 'nodes' | 'runtime'>>
  /** Removes a restored cluster that cannot start, so that the command can be repeated. */
  readonly giveUp: (error: unknown) => Promise<never>
}
