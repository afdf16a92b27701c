// `--from-backup` of `keelson history` and `keelson rewind`.
import { readFile } from 'node:fs/promises'
import { openNewest } from '../../store/backup/changes/index.ts'
import { readYaml } from '../../base/yaml/index.ts'
import { BackupHistorySource } from '../../kube/insight/rewind/backup/index.ts'
import type { ObjectName } from '../../kube/api/objects/resource.ts'
import { readEncryptionRules } from '../../kube/apiserver/storage/encryption/configuration.ts'
import type { EncryptionRule } from '../../kube/apiserver/storage/encryption/encryption.ts'
import { ConfigSectionReader } from '../../kube/client/config-section.ts'
import { locationOf } from '../../store/backup/jobs/backup-plan.ts'

/** How to reach and to decrypt a backup. */
export interface BackupReadFlags {
  readonly s3Endpoint?: string
  readonly s3Region?: string
  readonly passwordFile?: string | undefined
  readonly encryptionProviderConfig?: string
}

/** Reads what a backup, or the newest at a place, has of an object or a namespace. */
export async function readPast(
  url: string,
  target: ObjectName,
  { s3Endpoint = '', s3Region = '', passwordFile = '', encryptionProviderConfig }: BackupReadFlags,
  tell: (text: string) => void,
): Promise<BackupHistorySource> {
  const rules = encryptionProviderConfig ? await rulesIn(encryptionProviderConfig) : undefined
  const location = locationOf(url, { backupS3Endpoint: s3Endpoint, backupS3Region: s3Region })
  const { signal } = new AbortController()
  const history = await openNewest({ location, env: process.env, passwordFile, tell, signal })
  try {
    return new BackupHistorySource(history.backup, target, rules)
  } finally {
    await history.close()
  }
}

async function rulesIn(path: string): Promise<readonly EncryptionRule[]> {
  const error = (problem: string): Error =>
    new Error(`--encryption-provider-config ${path}: ${problem}`)
  return readEncryptionRules(
    new ConfigSectionReader({ path, error }, '', readYaml(await readFile(path))),
  )
}
