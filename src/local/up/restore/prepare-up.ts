import type { ProcessClusterOptions } from '../../../store/process/local-cluster/index.ts'
import { BACKUP_SETTINGS } from '../../../store/settings/backups.ts'
import { changed } from '../../../base/settings/setting.ts'
import type { UpSettings } from '../settings.ts'
import { refuseKilledRestore } from './restore-folder.ts'
import type { UpRestoreOutcome } from './up-backups.ts'

/**
 * What `keelson up` does about backups before it starts members. Their code loads only if a flag
 * asks for it.
 */
export async function prepareUp(
  settings: UpSettings,
  cluster: ProcessClusterOptions,
  tell: (text: string) => void,
  signalled: Promise<unknown>,
): Promise<UpRestoreOutcome | undefined> {
  if (settings.restore === undefined) {
    await refuseKilledRestore(settings.dataDir)
    if (Object.keys(changed(BACKUP_SETTINGS, settings.given)).length === 0) return undefined
  }
  return (await import('./up-backups.ts')).prepareBackups(settings, cluster, tell, signalled)
}
