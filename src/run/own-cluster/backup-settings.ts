import { resolve } from 'node:path'
import { isS3Url } from '../../backup/archive/index.ts'
import { serviceVariablesIfInstalled } from '../machine/life/service-environment.ts'
import { readMemberRecord } from '../machine/machine-dir.ts'
import { memberSetup } from '../machine/member-flags.ts'
import { BACKUP_SETTINGS, type BackupSettings } from '../settings/backups.ts'
import { readSettings } from '../settings/setting.ts'
import type { OwnCluster } from './find.ts'

/** What a member machine's schedule runs with. `keelson up` does not remember its flags. */
export async function backupSettingsOf(cluster: OwnCluster | undefined): Promise<BackupSettings> {
  const record = cluster && (await readMemberRecord(cluster.dir))
  if (cluster === undefined || record === undefined) return readSettings(BACKUP_SETTINGS)
  const { flags } = await memberSetup(cluster.dir, record, {}, await serviceVariablesIfInstalled())
  // The member runs in its directory.
  const absolute = (path: string): string => {
    return path === '' || isS3Url(path) ? path : resolve(cluster.dir, path)
  }
  const { backupTo, backupPasswordFile } = flags
  return {
    ...flags,
    backupTo: absolute(backupTo),
    backupPasswordFile: absolute(backupPasswordFile),
  }
}
