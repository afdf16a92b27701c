import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isS3Url, keysName, openPlace } from '../../../store/backup/archive/index.ts'
import { errorText } from '../../../base/index.ts'
import { checkAccess, planBackups } from '../../../store/backup/jobs/backup-plan.ts'
import {
  NEW_KEYS,
  openBackup,
  restoreLocation,
} from '../../../machines/restores/cluster/open-backup.ts'
import {
  LocalCluster,
  type ProcessClusterOptions,
} from '../../../store/process/local-cluster/index.ts'
import { BACKUP_SETTINGS } from '../../../store/settings/backups.ts'
import { changed } from '../../../base/settings/setting.ts'
import type { UpSettings } from '../settings.ts'
import { REGISTRY_DIR } from '../../../machines/layout/node-names.ts'
import { KEYS_DIR, UpRestoreStagingDir } from './restore-folder.ts'
import type { BackupContentsSummary } from '../../../machines/backups/jobs.ts'

/** What `--restore` means for the start of `keelson up`. */
export interface UpRestoreOutcome {
  /** The nodes of the restored cluster, so that their pods come back. */
  readonly nodes: Partial<Pick<UpSettings, 'nodes' | 'runtime'>>
  /** Whether the backup's cluster had nodes that can have volumes. */
  readonly hadRealNodes: boolean
  /** Removes a restored cluster that cannot start, so that the command can be repeated. */
  readonly giveUp: (error: unknown) => Promise<never>
}

/** Checks the backup flags, and restores the cluster if asked to. A signal stops the restore. */
export async function prepareBackups(
  options: UpSettings,
  cluster: ProcessClusterOptions,
  tell: (text: string) => void,
  signalled: Promise<unknown>,
): Promise<UpRestoreOutcome | undefined> {
  const stopping = new AbortController()
  void signalled.then(() => stopping.abort())
  const { signal } = stopping
  const { restore } = options
  const names = Object.keys(changed(BACKUP_SETTINGS, options.given))
  const isOnlyRestore = restore !== undefined && names.every((name) => /-(s3|password)-/.test(name))
  const backupTo = isOnlyRestore ? undefined : await checkFlags(options, signal)
  if (restore === undefined) return undefined
  const from = restoreLocation(restore, options)
  const dir = resolve(options.dataDir)
  let folder: UpRestoreStagingDir | undefined
  const giveUp = async (cause: unknown): Promise<never> => {
    await folder?.discard()
    const why = signal.aborted ? 'it was interrupted' : errorText(cause)
    throw new Error(`nothing was restored: ${why}`, { cause })
  }
  try {
    folder = await UpRestoreStagingDir.open(dir, [
      from.url,
      keysName(from.url),
      backupTo ?? from.url,
    ])
    const { stage, hasKeys } = folder
    const isRemembered = existsSync(join(dir, 'encryption-provider-config'))
    const hasEncryption = isRemembered || options.encryptionProviderConfig !== ''
    const { restoreTo: to, backupPasswordFile: passwordFile } = options
    const order = { from, to, stage, hasEncryption, passwordFile, readsKeys: !hasKeys }
    const backup = await openBackup({ ...order, tell, signal })
    await backup.restoreKeys(join(stage, KEYS_DIR))
    const members = await LocalCluster.open(stage, cluster)
    await backup.restoreMembers(members.members.map(({ spec }) => spec))
    await members.writeRecord('')
    signal.throwIfAborted()
    await folder.commit()
    if (hasKeys) tell(`using the keys in ${join(dir, KEYS_DIR)}`)
    for (const loss of losses(backup.contents, dir)) tell(loss)
    return {
      nodes: nodesOf(backup.contents, options),
      hadRealNodes: backup.contents.realNodes > 0,
      giveUp,
    }
  } catch (error) {
    return giveUp(error)
  }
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
  { realNodes, simulatedNodes }: BackupContentsSummary,
  { nodes, runtime }: UpSettings,
): UpRestoreOutcome['nodes'] {
  const count = realNodes || simulatedNodes
  if (count === 0) return {}
  const asBefore = realNodes === 0 ? 'simulated' : 'containerd'
  return { nodes: nodes ?? count, runtime: runtime === 'auto' ? asBefore : runtime }
}

/** What the cluster had that did not come back. */
function losses({ hasObjects, realNodes }: BackupContentsSummary, dir: string): readonly string[] {
  const lacks = (name: string): boolean => !existsSync(join(dir, name))
  const keys = hasObjects && lacks(KEYS_DIR) ? [NEW_KEYS] : []
  if (realNodes === 0) return keys
  const images = lacks(REGISTRY_DIR) ? ', and pushed images must be pushed again' : ''
  const volumes =
    'emptyDir volumes start empty, and pods wait until their local volumes are restored'
  return [...keys, `a backup of the store does not include the files on nodes: ${volumes}${images}`]
}
