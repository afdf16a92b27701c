// `init --restore`: makes the first member of a cluster from a backup.
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { UsageError } from '../../../base/index.ts'
import { makeFolder } from '../../../os/index.ts'
import {
  ENCRYPTION_FILE,
  NEW_KEYS,
  openBackup,
  restoreLocation,
  type StagedBackup,
  type OpenBackupOptions,
} from './open-backup.ts'
import type { InitCommandSettings } from '../../settings/machine.ts'
import type { GivenSettingTexts } from '../../../base/settings/setting.ts'
import { FILES, writeUnfinishedRestore } from '../../layout/machine-dir.ts'
import { urlOf, type MachineRecord } from '../../layout/machine.ts'
import { givenRanges } from '../../layout/ranges.ts'
import { likenessOf } from '../../../kube/control-plane/like-k3s/index.ts'
import type { BackupContentsSummary } from '../../backups/jobs.ts'

/** The steps of a restore, between which `init` checks the member's files. */
export interface InitRestoreSteps {
  readonly contents: BackupContentsSummary
  /** The member's settings that name files of the backup's keys. */
  readonly given: GivenSettingTexts
  restoreKeys(): Promise<void>
  restoreStore(): Promise<void>
}

/**
 * Undefined without `--restore`. The folder `restoring` stays until the member's record is written.
 * It shows that a store beside it has never run, and so may be replaced by the next attempt.
 */
export async function openRestore(
  { dir, name, ip }: MachineRecord,
  flags: InitCommandSettings,
  ofMember: GivenSettingTexts,
  tell: (text: string) => void,
): Promise<InitRestoreSteps | undefined> {
  const stage = join(dir, FILES.restoring)
  const dataDir = join(dir, FILES.store)
  const isRepeated = existsSync(stage)
  if (flags.restore === undefined) {
    if (!isRepeated) return undefined
    throw new Error(`a restore into ${dir} has not finished; run it again, or run keelson reset`)
  }
  const from = restoreLocation(flags.restore, flags)
  if (existsSync(dataDir) && !isRepeated) {
    throw new Error(`${dataDir} exists, and a restore never overwrites data`)
  }
  const isNamed = 'encryption-provider-config' in ofMember
  const order: OpenBackupOptions = {
    from,
    to: flags.restoreTo,
    stage,
    hasEncryption: isNamed || 'ifSaved',
    passwordFile: flags.backupPasswordFile,
    readsKeys: true,
    tell,
    signal: new AbortController().signal,
  }
  const backup = await openBackup(order)
  const store = backup.contents.isForeign
    ? await convertedFrom(backup, order, dir, ofMember)
    : backup
  const { contents } = store
  const keysDir = join(dir, FILES.keys)
  const { pods, services } = givenRanges(ofMember)
  if (contents.hasEncryptedRanges && (pods === undefined || services === undefined)) {
    const advice = "pass the cluster's --cluster-cidr and --service-cluster-ip-range"
    throw new UsageError(`the backup's address ranges are encrypted; ${advice}`)
  }
  assertK3sFilesRead(contents, flags)
  const usesSaved = !isNamed && backup.hasEncryptionFile
  return {
    contents,
    given: usesSaved ? { 'encryption-provider-config': [join(keysDir, ENCRYPTION_FILE)] } : {},
    async restoreKeys() {
      await makeFolder(stage)
      if (await backup.restoreKeys(keysDir)) return
      tell(existsSync(join(keysDir, 'ca.key')) ? `using the keys in ${keysDir}` : NEW_KEYS)
    },
    async restoreStore() {
      await rm(dataDir, { recursive: true, force: true })
      await store.restoreMembers([{ name, dataDir, peer: urlOf(ip, 'peer') }])
      const isFile = from.url.endsWith(`/${backup.name}`)
      await writeUnfinishedRestore(dir, { from: from.url, isFile })
      tell(notRestoredText(flags))
    },
  }
}

/** Names what a restore leaves out, except the settings that the command has been given. */
function notRestoredText({ apiAddress, given }: InitCommandSettings): string {
  const settings = [
    ...(apiAddress === undefined ? ['--api-address'] : []),
    ...('backup-to' in given ? [] : ['the settings of backups']),
  ]
  const advice = settings.length === 0 ? 'load them' : 'load the images and pass those settings'
  const missing = ['images', ...settings].join(', ').replace(/, ([^,]*)$/, ' and $1')
  return `${missing} are not restored; ${advice} again`
}

/** The backup's settings come into force only after the machine has read its files. */
function assertK3sFilesRead({ like }: BackupContentsSummary, flags: InitCommandSettings): void {
  const likeness = 'like' in flags.given ? undefined : likenessOf(like)
  const unread = likeness && [likeness.configFile, likeness.registriesFile].find(existsSync)
  if (unread === undefined) return
  throw new UsageError(
    `the backup's cluster is like ${like}, and this machine has ${unread}; ` +
      `pass --like ${like} to use that file, or --like ${like} --k3s-config none to ignore it`,
  )
}

/** A relative path in a member's settings starts at its directory `dir`. */
async function convertedFrom(
  backup: StagedBackup,
  order: OpenBackupOptions,
  dir: string,
  ofMember: GivenSettingTexts,
): Promise<StagedBackup> {
  const { convertSnapshot } = await import('../../takeover/objects/snapshot.ts')
  const url = join(order.stage, 'converted.db')
  const configs = ofMember['encryption-provider-config']?.map((path) => resolve(dir, path))
  const given = { ...ofMember, 'encryption-provider-config': configs }
  await makeFolder(order.stage)
  if (!(await convertSnapshot(backup.file, url, given, order.tell))) return backup
  return openBackup({ ...order, from: { ...order.from, url }, to: undefined, tell: () => {} })
}
