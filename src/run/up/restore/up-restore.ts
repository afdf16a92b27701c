import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  chooseBackup,
  decryptKeys,
  download,
  isS3Url,
  keysName,
  unpackKeys,
} from '../../../backup/archive/index.ts'
import type { Location } from '../../../backup/archive/index.ts'
import { LocalCluster, type LocalClusterOptions } from '../../local-cluster/index.ts'
import { BUMP_REVISIONS } from '../../backups/jobs.ts'
import { REGISTRY_DIR } from '../nodes/node-names.ts'
import type { BackupContents } from '../../backups/jobs.ts'
import { KEYS_DIR, RestoreFolder } from './restore-folder.ts'
import { runJob } from '../../backups/run-job.ts'

/** Options of {@link restoreCluster}. Paths are absolute. */
export interface UpRestoreOptions {
  readonly from: Location
  readonly dir: string
  /** Where the restored cluster's own backups go, if anywhere. */
  readonly backupTo: string | undefined
  readonly cluster: LocalClusterOptions
  /** Whether `--encryption-provider-config` is given. */
  readonly hasEncryption: boolean
  /** For encrypted keys. Empty for none. */
  readonly passwordFile: string
  readonly tell: (text: string) => void
  readonly signal: AbortSignal
}

/** A cluster that is restored, and has not started yet. */
export interface RestoredCluster {
  readonly contents: BackupContents
  discard(): Promise<void>
}

/** Makes the directory of `keelson up` from a backup. After a failure it is as it was before. */
export async function restoreCluster(options: UpRestoreOptions): Promise<RestoredCluster> {
  const { from, dir, backupTo, tell, signal } = options
  const folder = await RestoreFolder.open(dir, [from.url, keysName(from.url), backupTo ?? from.url])
  try {
    const { place, name, keys, warnings } = await chooseBackup(from, process.env, signal)
    for (const warning of warnings) tell(warning)
    tell(`restoring ${place.locate(name)}`)
    const copy = join(folder.stage, 'download.db')
    if (isS3Url(from.url)) await download(place, name, copy)
    const file = isS3Url(from.url) ? copy : place.locate(name)
    const contents = await runJob('inspect', { file }, signal)
    // Without the keys, the cluster would store its new Secrets in plain text.
    const isRemembered = existsSync(join(dir, 'encryption-provider-config'))
    if (contents.hasEncryptedObjects && !options.hasEncryption && !isRemembered) {
      throw new Error('the backup has encrypted objects; pass its --encryption-provider-config')
    }
    if (keys !== undefined && !folder.hasKeys) {
      await unpackKeys(await decryptKeys(keys, options.passwordFile), join(folder.stage, KEYS_DIR))
    }
    await restoreMembers(await LocalCluster.open(folder.stage, options.cluster), file, signal)
    await rm(copy, { force: true })
    signal.throwIfAborted()
    await folder.commit()
    if (folder.hasKeys) tell(`using the keys in ${join(dir, KEYS_DIR)}`)
    for (const loss of losses(contents, options)) tell(loss)
    return { contents, discard: () => folder.discard() }
  } catch (error) {
    await folder.discard()
    throw error
  }
}

async function restoreMembers(
  cluster: LocalCluster,
  file: string,
  signal: AbortSignal,
): Promise<void> {
  const specs = cluster.members.map(({ spec }) => spec)
  const shared = {
    file,
    walDir: '',
    skipHashCheck: false,
    bumpRevision: BUMP_REVISIONS,
    initialCluster: specs.map(({ name, peer }) => `${name}=${peer}`).join(),
    initialClusterToken: 'etcd-cluster',
  }
  const jobs = specs.map(({ name, dataDir, peer }) => {
    return runJob('restore', { ...shared, name, dataDir, initialAdvertisePeerUrls: [peer] }, signal)
  })
  // No job may still write when a failure is cleaned up.
  await Promise.allSettled(jobs)
  await Promise.all(jobs)
  await cluster.writeRecord('')
}

/** What the cluster had that did not come back. */
function losses(contents: BackupContents, { dir }: UpRestoreOptions): string[] {
  const lacks = (name: string): boolean => !existsSync(join(dir, name))
  const lines: string[] = []
  if (contents.hasObjects && lacks(KEYS_DIR)) {
    lines.push(
      'no keys lie beside the backup (see --backup-keys), so the Kubernetes API gets new ones: ' +
        'old kubeconfigs, certificates and service account tokens no longer work',
    )
  }
  if (contents.realNodes > 0) {
    const images = lacks(REGISTRY_DIR) ? ', and pushed images must be pushed again' : ''
    const volumes = 'pods start again with empty volumes, or wait for their local volumes'
    lines.push(`a backup has no files of nodes: ${volumes}${images}`)
    lines.push('keelson volume restore brings back the local volumes that were saved')
  }
  return lines
}
