// `init --restore`: makes the first member of a cluster from a backup.
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { chooseBackup, download, isS3Url, unpackKeys } from '../../../backup/archive/index.ts'
import { decryptKeys } from '../../../backup/archive/index.ts'
import { UsageError } from '../../../base/index.ts'
import { makeFolder } from '../../../os/index.ts'
import { locationOf } from '../../backups/backup-plan.ts'
import { BUMP_REVISIONS, type BackupContents } from '../../backups/jobs.ts'
import { runJob } from '../../backups/run-job.ts'
import type { InitSettings } from '../../settings/machine.ts'
import { FILES } from '../machine-dir.ts'
import { urlOf, type Machine } from '../machine.ts'
import { givenRanges, serverFlagsOf } from '../member-flags.ts'

/** A backup that is whole. Nothing of it is in place yet. */
export interface OpenBackup {
  readonly contents: BackupContents
  /** Writes the keys that lie beside the backup. */
  restoreKeys(): Promise<void>
  restoreStore(): Promise<void>
}

/**
 * Undefined without `--restore`. The folder `restoring` stays until the member's record is written.
 * It shows that a store beside it has never run, and so may be replaced by the next attempt.
 */
export async function openBackup(
  { dir, name, ip }: Machine,
  flags: InitSettings,
  tell: (text: string) => void,
): Promise<OpenBackup | undefined> {
  const { signal } = new AbortController()
  const stage = join(dir, FILES.restoring)
  const dataDir = join(dir, FILES.store)
  const isRepeated = existsSync(stage)
  if (flags.restore === undefined) {
    if (!isRepeated) return undefined
    throw new Error(`a restore into ${dir} has not finished; run it again, or run keelson reset`)
  }
  if (flags.restore === '') throw new UsageError('--restore needs a file, a folder or an S3 URL')
  const from = locationOf(flags.restore, flags)
  if (existsSync(dataDir) && !isRepeated) {
    throw new Error(`${dataDir} exists, and a restore never overwrites data`)
  }
  const chosen = await chooseBackup(from, process.env, signal)
  const { place, warnings } = chosen
  const keys = chosen.keys && (await decryptKeys(chosen.keys, flags.backupPasswordFile))
  for (const warning of warnings) tell(warning)
  tell(`restoring ${place.locate(chosen.name)}`)
  const file = isS3Url(from.url) ? join(stage, 'download.db') : place.locate(chosen.name)
  if (isS3Url(from.url)) {
    await makeFolder(stage)
    await rm(file, { force: true })
    await download(place, chosen.name, file)
  }
  const keysDir = join(dir, FILES.keys)
  const contents = await runJob('inspect', { file }, signal)
  const hasKey = serverFlagsOf(flags).some((flag) =>
    flag.startsWith('--encryption-provider-config'),
  )
  if (contents.hasEncryptedObjects && !hasKey) {
    throw new UsageError('the backup has encrypted objects; pass its --encryption-provider-config')
  }
  const { pods, services } = givenRanges(serverFlagsOf(flags))
  if (contents.hasEncryptedRanges && (pods === undefined || services === undefined)) {
    const advice = "pass the cluster's --cluster-cidr and --service-cluster-ip-range"
    throw new UsageError(`the backup's address ranges are encrypted; ${advice}`)
  }
  return {
    contents,
    async restoreKeys() {
      await makeFolder(stage)
      if (keys !== undefined) return unpackKeys(keys, keysDir)
      if (existsSync(join(keysDir, 'ca.key'))) return tell(`using the keys in ${keysDir}`)
      tell(
        'no keys lie beside the backup, so the cluster gets new ones: ' +
          'old kubeconfigs, certificates and service account tokens no longer work',
      )
    },
    async restoreStore() {
      await rm(dataDir, { recursive: true, force: true })
      const peer = urlOf(ip, 'peer')
      const member = { name, dataDir, initialAdvertisePeerUrls: [peer], walDir: '' }
      const cluster = { initialCluster: `${name}=${peer}`, initialClusterToken: 'etcd-cluster' }
      const source = { file, skipHashCheck: false, bumpRevision: BUMP_REVISIONS }
      await runJob('restore', { ...source, ...member, ...cluster }, signal)
      tell(
        'volumes and images are not restored yet: run keelson volume restore if they were saved, ' +
          'and only then keelson machine remove for each lost machine',
      )
    },
  }
}
