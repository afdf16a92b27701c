import { listBackups, openPlace } from '../../../store/backup/archive/index.ts'
import type { BackupLocationConfig, BackupOwner } from '../../../store/backup/archive/index.ts'
import { retry } from '../../../base/index.ts'
import { listSaved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { ApiCertificateAuthority } from '../../../kube/pki/api-certificate-authority.ts'
import { realClock, removeFolders } from '../../../os/index.ts'
import { commandClient } from '../../layout/discovery.ts'
import { readClaims } from './claims.ts'
import { localVolumes, type LocalVolume } from './cluster.ts'
import { markAroundRecoveries, markListed } from './marks.ts'
import { pruneVolumes } from './prune.ts'
import { repositoryAt } from '../repository/repository.ts'
import { saveVolumes } from './save.ts'

/** The first backup of a member begins before its API server listens. */
const API_ATTEMPTS = 30
const API_PAUSE_MS = 1000
const SUBJECT = { name: 'keelson-backup', groups: ['system:masters'], days: 7 }

/** The volumes' part of a scheduled backup. */
export interface VolumeBackupRequest {
  readonly location: BackupLocationConfig
  readonly passwordFile: string
  /** The name of the store's file. */
  readonly backup: string
  readonly owner: BackupOwner
  /** Where the member's API server listens, and its keys. */
  readonly apiUrl: string
  readonly keysDir: string
  /** Two folders that nothing else uses. */
  readonly cacheDir: string
  readonly scratch: string
  /** False while a proof reads the repository. */
  readonly mayPrune: boolean
}

/** The place and the API whose volumes a new leader marks. */
export type VolumeBackupMarkRequest = Pick<
  VolumeBackupRequest,
  'location' | 'passwordFile' | 'apiUrl' | 'keysDir'
>

/** Saves all local volumes and prunes old ones. Rejects if one has failed, after all were tried. */
export async function takeVolumes(
  order: VolumeBackupRequest,
  signal: AbortSignal,
): Promise<number> {
  const { location, owner, cacheDir, scratch } = order
  const { client, all } = await connectToOwnApi(order, signal)
  const repository = { ...(await repositoryAt(location, order.passwordFile)), cacheDir }
  // A job that was killed may have left files.
  await removeFolders([scratch])
  const session = { client, repository, signal, tell: () => {} }
  const reports = await saveVolumes(session, order.backup, all, scratch)
  const backups = (await listBackups(openPlace(location, process.env, signal))).map((b) => b.name)
  // A claim may have been restored while the volumes were saved.
  const rules = { owner, backups, claims: await readClaims(client) }
  if (order.mayPrune) await pruneVolumes({ repository, scratch, signal }, rules)
  const failures = reports.flatMap((one) => {
    return one.outcome === 'failed' ? [`${one.claim || one.volume}: ${one.error}`] : []
  })
  if (failures.length > 0) throw new Error(failures.join('; '))
  return reports.length
}

/** Records in the volumes what the place has of them, without taking a backup. */
export async function markAsScheduled(
  order: VolumeBackupMarkRequest,
  signal: AbortSignal,
): Promise<void> {
  const { client, all } = await connectToOwnApi(order, signal)
  if (all.length === 0) return
  const repository = await repositoryAt(order.location, order.passwordFile)
  await markAroundRecoveries({ client, clock: realClock, signal }, async () => {
    await markListed({ client, repository, signal }, await listSaved(repository, signal))
  })
}

/** The administrator's client of the member's own API server, once that answers. */
export async function connectToOwnApi(
  { apiUrl, keysDir }: Pick<VolumeBackupRequest, 'apiUrl' | 'keysDir'>,
  signal: AbortSignal,
): Promise<{ readonly client: KubeClient; readonly all: readonly LocalVolume[] }> {
  const url = apiUrl.replace('//0.0.0.0:', '//127.0.0.1:').replace('//[::]:', '//[::1]:')
  const authority = await ApiCertificateAuthority.open(keysDir)
  const pair = await authority.issue(SUBJECT)
  const client = commandClient({ url, ca: authority.cert, credentials: { get: async () => pair } })
  const deps = { clock: realClock, signal }
  const all = await retry(deps, {
    attempt: () => localVolumes(client),
    pause: API_PAUSE_MS,
    retriesOn: (_, failures) => failures < API_ATTEMPTS,
  })
  return { client, all }
}
