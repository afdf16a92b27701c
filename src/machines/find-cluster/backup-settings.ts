import { resolve } from 'node:path'
import { serviceVariablesIfInstalled } from '../layout/service-environment.ts'
import { readMemberRecord } from '../layout/machine-dir.ts'
import { memberBackupSettings } from '../process/member-flags.ts'
import { BACKUP_SETTINGS, type BackupSettings } from '../../store/settings/backups.ts'
import { readSettings } from '../../base/settings/setting.ts'
import type { LocalKeelsonInstallation } from './own-cluster.ts'

/** What a member machine's schedule runs with. `keelson up` does not remember its flags. */
export async function backupSettingsOf(
  cluster: LocalKeelsonInstallation | undefined,
): Promise<BackupSettings> {
  const record = cluster && (await readMemberRecord(cluster.dir))
  if (cluster === undefined || record === undefined) return readSettings(BACKUP_SETTINGS)
  return memberBackupSettings(cluster.dir, record, await serviceVariablesIfInstalled())
}

/** The file with which a member machine encrypts objects, if it does. */
export async function encryptionFileOf(
  cluster: LocalKeelsonInstallation | undefined,
): Promise<string | undefined> {
  const record = cluster && (await readMemberRecord(cluster.dir))
  const file = record?.given['encryption-provider-config']?.at(-1)
  return cluster && file ? resolve(cluster.dir, file) : undefined
}
