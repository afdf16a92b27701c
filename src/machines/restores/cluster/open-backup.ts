// The one way from a backup to the members of a new cluster, for `up` and for `init`.
import { rm } from 'node:fs/promises'
import {
  decryptKeys,
  findBackups,
  keysName,
  readKeysBeside,
  splitLocation,
} from '../../../store/backup/archive/index.ts'
import {
  hasKeyFile,
  unpackKeys,
  type BackupLocationConfig,
  type BackupStorage,
} from '../../../store/backup/archive/index.ts'
import {
  snapshotBefore,
  stageSnapshot,
  type BackupPoint,
} from '../../../store/backup/changes/index.ts'
import { errorText, UsageError } from '../../../base/index.ts'
import type { BackupSettings } from '../../../store/settings/backups.ts'
import { locationOf } from '../../../store/backup/jobs/backup-plan.ts'
import { BUMP_REVISIONS, bumpPast } from '../../../store/backup/jobs/jobs.ts'
import { runJob } from '../../../store/backup/jobs/run-job.ts'
import type { BackupContentsSummary } from '../../backups/jobs.ts'
import { runClusterJob } from '../../backups/jobs.ts'

/** What a user is told if a backup has objects, and there are no keys for them. */
export const NEW_KEYS =
  'no keys were saved with the backup (see --backup-keys), ' +
  'so the Kubernetes API gets new ones: old kubeconfigs, ' +
  'certificates and service account tokens no longer work'

/** The name under which a takeover keeps the encryption configuration among the keys. */
export const ENCRYPTION_FILE = 'encryption.yaml'

/** Options of {@link openBackup}. */
export interface OpenBackupOptions {
  readonly from: BackupLocationConfig
  /** The time or the revision to restore. By default it is the newest. */
  readonly to?: BackupPoint | undefined
  /** A folder for a download and for replayed changes. It is made if that is needed. */
  readonly stage: string
  /** Whether the cluster will have an `--encryption-provider-config`, or uses that of the keys. */
  readonly hasEncryption: boolean | 'ifSaved'
  /** Empty for none. */
  readonly passwordFile: string
  readonly readsKeys: boolean
  readonly tell: (text: string) => void
  readonly signal: AbortSignal
}

/** A backup that is whole. Nothing of it is in place yet. */
export interface StagedBackup {
  readonly contents: BackupContentsSummary
  /** The name of its file. */
  readonly name: string
  /** The path of that file, or of a plain copy with the changes. */
  readonly file: string
  /** Whether the keys have the {@link ENCRYPTION_FILE}. */
  readonly hasEncryptionFile: boolean
  /** Writes the keys that lie beside the backup. Resolves with false if there are none. */
  restoreKeys(dir: string): Promise<boolean>
  /** Writes the data directories of a new cluster of these members. */
  restoreMembers(members: readonly RestoredMemberSpec[], bumpRevision?: number): Promise<void>
}

interface RestoredMemberSpec {
  readonly name: string
  readonly dataDir: string
  readonly peer: string
}

/** The place that `--restore` names. */
export function restoreLocation(restore: string, settings: BackupSettings): BackupLocationConfig {
  if (restore === '') throw new UsageError('--restore needs a file, a folder or an S3 URL')
  return locationOf(restore, settings)
}

/**
 * The place with the volumes of a restore, and the backup that has them unless it is the newest.
 */
export async function backupOfVolumes(
  from: BackupLocationConfig,
  to: BackupPoint | undefined,
  signal: AbortSignal,
): Promise<readonly [BackupLocationConfig, string | undefined]> {
  const { place, name } = await findBackups(from, process.env, signal)
  return name === undefined ? [from, to && (await snapshotBefore(place, to))] : splitLocation(from)
}

/** Chooses a backup, and checks all of it. */
export async function openBackup(order: OpenBackupOptions): Promise<StagedBackup> {
  const { from, stage, passwordFile, tell, signal } = order
  const passwordFlag = '--backup-password-file'
  const source = { location: from, env: process.env, passwordFile, passwordFlag, tell, signal }
  const { place, name, file, highestRevision = 0 } = await stageSnapshot(source, order.to, stage)
  const archive = order.readsKeys && (await readKeysBeside(place, name))
  const keys = archive && (await keysOf(place, name, archive, passwordFile))
  tell(`restoring ${place.locate(name)}`)
  const contents = await runClusterJob('inspect', { file }, signal)
  const hasEncryptionFile = keys ? await hasKeyFile(keys, ENCRYPTION_FILE) : false
  const hasEncryption = order.hasEncryption === 'ifSaved' ? hasEncryptionFile : order.hasEncryption
  // Without the keys, the cluster would store its new Secrets in plain text.
  if (contents.hasEncryptedObjects && !hasEncryption) {
    throw new UsageError('the backup has encrypted objects; pass its --encryption-provider-config')
  }
  return {
    contents,
    name,
    file,
    hasEncryptionFile,
    async restoreKeys(dir) {
      if (keys) await unpackKeys(keys, dir)
      return Boolean(keys)
    },
    async restoreMembers(members, bumpRevision = BUMP_REVISIONS) {
      const shared = {
        file,
        walDir: '',
        skipHashCheck: false,
        bumpRevision: Math.max(bumpRevision, bumpPast(highestRevision, contents.revision)),
        initialCluster: members.map((one) => `${one.name}=${one.peer}`).join(),
        initialClusterToken: 'etcd-cluster',
      }
      const jobs = members.map((one) => {
        const own = { name: one.name, dataDir: one.dataDir, initialAdvertisePeerUrls: [one.peer] }
        return runJob('restore', { ...shared, ...own }, signal)
      })
      // No job may still write when a failure is cleaned up.
      await Promise.allSettled(jobs)
      await Promise.all(jobs)
      if (file !== place.locate(name)) await rm(file, { force: true })
    },
  }
}

async function keysOf(
  place: BackupStorage,
  name: string,
  archive: Buffer,
  passwordFile: string,
): Promise<Buffer> {
  try {
    return await decryptKeys(archive, passwordFile, { place, name: keysName(name) })
  } catch (cause) {
    if (passwordFile === '') throw cause
    const advice = `this concerns the backup ${name}; to restore another backup, pass the path of its file`
    throw new Error(`${errorText(cause)}; ${advice}`, { cause })
  }
}
