import { access, constants } from 'node:fs/promises'
import { resolve } from 'node:path'
import { isS3Url, openPlace, readCredentials, type BackupLocationConfig } from '../archive/index.ts'
import { readPassword, type BackupEnvironmentVariables } from '../archive/index.ts'
import { parseSchedule, type BackupSchedule } from '../schedule/index.ts'
import { errorText, placeMistake, UsageError } from '../../../base/index.ts'
import { makeFolder, realClock } from '../../../os/index.ts'
import { BACKUP_SETTINGS, type BackupSettings } from '../../settings/backups.ts'
import { changed } from '../../../base/settings/setting.ts'

const CHANGES_MIN_MS = 100
const CHANGES_MAX_MS = 3_600_000

/** The backup flags, checked. */
export interface CheckedBackupSettings {
  readonly location: BackupLocationConfig
  readonly schedule: BackupSchedule
  readonly keep: number
  /** How often the changes are saved; 0 for never. */
  readonly changesMs: number
  readonly keepsKeys: boolean
  readonly keepsVolumes: boolean
  /** What the proofs of one day may read. */
  readonly budgetBytes: number
  /** Absolute, or empty for none. */
  readonly passwordFile: string
}

/** A location with the S3 settings of the flags. A path becomes absolute. */
export function locationOf(
  url: string,
  settings: Pick<BackupSettings, 'backupS3Endpoint' | 'backupS3Region'>,
): BackupLocationConfig {
  const location = { url, s3Endpoint: settings.backupS3Endpoint, s3Region: settings.backupS3Region }
  const mistake = placeMistake(url)
  if (mistake !== undefined) throw new UsageError(`a backup location must be ${mistake}`)
  openPlace(location, {})
  return isS3Url(url) ? location : { ...location, url: resolve(url) }
}

/** Checks the flags alone, and rejects with a message for the user. */
export async function planBackups(
  settings: BackupSettings,
  hasApi: boolean,
): Promise<CheckedBackupSettings> {
  const { backupTo: url, backupKeys: keepsKeys, backupKeep: keep } = settings
  const [first] = Object.keys(changed(BACKUP_SETTINGS, settings.given))
  if (url === '') throw new Error(`--${first} needs --backup-to`)
  if (keepsKeys && !hasApi) throw new Error('--backup-keys needs the Kubernetes API')
  const { backupVolumes: keepsVolumes, backupPasswordFile } = settings
  const passwordFile = backupPasswordFile && resolve(backupPasswordFile)
  if (keepsVolumes && !hasApi) throw new Error('--backup-volumes needs the Kubernetes API')
  if (keepsVolumes && !passwordFile)
    throw new Error('--backup-volumes needs --backup-password-file')
  const { backupChanges: changesMs, backupEncrypt } = settings
  if (backupEncrypt && !passwordFile) {
    throw new Error('--backup-encrypt needs --backup-password-file')
  }
  if (!backupEncrypt && passwordFile && 'backup-encrypt' in settings.given) {
    throw new Error(
      '--backup-password-file encrypts the snapshots too; drop --backup-encrypt=false',
    )
  }
  if (changesMs !== 0 && !(changesMs >= CHANGES_MIN_MS && changesMs <= CHANGES_MAX_MS)) {
    throw new Error('--backup-changes: want an interval from 100ms to 1h, or 0')
  }
  const schedule = await checking('backup-schedule', async () => {
    return parseSchedule(settings.backupSchedule, realClock.wallTime())
  })
  const location = await checking('backup-to', async () => locationOf(url, settings))
  const budgetBytes = settings.backupVerifyBudget
  const contents = { changesMs, keepsKeys, keepsVolumes }
  return { ...contents, location, schedule, keep, budgetBytes, passwordFile }
}

/**
 * Checks the password, and the folder or the credentials, which may be gone at any start. Rejects
 * with a message for the user. It asks no S3 server.
 */
export async function checkAccess(
  { location, passwordFile }: Pick<CheckedBackupSettings, 'location' | 'passwordFile'>,
  env: BackupEnvironmentVariables = process.env,
  flagNames = { to: 'backup-to', passwordFile: 'backup-password-file' },
): Promise<void> {
  if (passwordFile) await checking(flagNames.passwordFile, () => readPassword(passwordFile))
  await checking(flagNames.to, async () => {
    openPlace(location, env)
    if (isS3Url(location.url)) {
      await readCredentials(env)
      return
    }
    await makeFolder(location.url)
    await access(location.url, constants.R_OK | constants.W_OK | constants.X_OK)
  })
}

function checking<T>(name: string, check: () => Promise<T>): Promise<T> {
  return check().catch((cause: unknown) => {
    throw new Error(`--${name}: ${errorText(cause)}`, { cause })
  })
}
