import { resolve } from 'node:path'
import { isS3Url, openPlace } from '../../../backup/archive/index.ts'
import { errorText } from '../../../base/index.ts'
import type { LocalClusterOptions } from '../../local-cluster/index.ts'
import { BACKUP_SETTINGS } from '../../settings/backups.ts'
import { changed } from '../../settings/setting.ts'
import type { UpSettings } from '../../settings/up.ts'
import { checkAccess, locationOf, planBackups } from '../../backups/backup-plan.ts'
import type { BackupContents } from '../../backups/jobs.ts'
import { restoreCluster } from './up-restore.ts'

/** What `--restore` means for the start of `keelson up`. */
export interface UpRestore {
  /** The nodes of the restored cluster, so that their pods come back. */
  readonly nodes: Partial<Pick<UpSettings, 'nodes' | 'runtime'>>
  /** Removes a restored cluster that cannot start, so that the command can be repeated. */
  readonly giveUp: (error: unknown) => Promise<never>
}

/** Checks the backup flags, and restores the cluster if asked to. A signal stops the restore. */
export async function prepareBackups(
  options: UpSettings,
  cluster: LocalClusterOptions,
  tell: (text: string) => void,
  signalled: Promise<unknown>,
): Promise<UpRestore | undefined> {
  const stopping = new AbortController()
  void signalled.then(() => stopping.abort())
  const { signal } = stopping
  const { restore } = options
  const names = Object.keys(changed(BACKUP_SETTINGS, options.given))
  const isOnlyRestore = restore !== undefined && names.every((name) => /-(s3|password)-/.test(name))
  const backupTo = isOnlyRestore ? undefined : await checkFlags(options, signal)
  if (restore === undefined) return undefined
  if (restore === '') throw new Error('--restore needs a file, a folder or an S3 URL')
  const restored = await restoreCluster({
    from: locationOf(restore, options),
    dir: resolve(options.dataDir),
    backupTo,
    cluster,
    hasEncryption: options.encryptionProviderConfig !== '',
    passwordFile: options.backupPasswordFile,
    tell,
    signal,
  }).catch((cause: unknown) => {
    const why = signal.aborted ? 'it was interrupted' : errorText(cause)
    throw new Error(`nothing was restored: ${why}`, { cause })
  })
  const giveUp = async (cause: unknown): Promise<never> => {
    await restored.discard()
    throw new Error(`nothing was restored: ${errorText(cause)}`, { cause })
  }
  return { nodes: nodesOf(restored.contents, options), giveUp }
}

/** Resolves with the place. Unlike a member, whose log few read, `up` also asks the S3 server. */
async function checkFlags(settings: UpSettings, signal: AbortSignal): Promise<string> {
  const plan = await planBackups(settings, settings.objects)
  const { location } = plan
  await checkAccess(plan)
  try {
    if (isS3Url(location.url)) await openPlace(location, process.env, signal).list()
  } catch (cause) {
    throw new Error(`--backup-to: ${errorText(cause)}`, { cause })
  }
  return location.url
}

/** `up` deletes the nodes that it does not run, with their pods. */
function nodesOf(
  { realNodes, simulatedNodes }: BackupContents,
  { nodes, runtime }: UpSettings,
): UpRestore['nodes'] {
  const count = realNodes || simulatedNodes
  if (count === 0) return {}
  const asBefore = realNodes === 0 ? 'simulated' : 'containerd'
  return { nodes: nodes ?? count, runtime: runtime === 'auto' ? asBefore : runtime }
}
