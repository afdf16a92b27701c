// `keelson volume`.
import { isS3Url } from '../../../store/backup/archive/index.ts'
import {
  listSaved,
  type ResticVolumeSnapshot,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { realClock } from '../../../os/index.ts'
import { abortOnSignals } from '../../../kube/control-plane/process/remote-deps.ts'
import { adoptKeys, serviceVariablesIfInstalled } from '../../layout/service-environment.ts'
import { openCluster } from '../claims/session.ts'
import { locationOf } from '../../../store/backup/jobs/backup-plan.ts'
import {
  localVolumes,
  type VolumeJobReport,
  type VolumeBackupContext,
} from '../../backups/volumes/cluster.ts'
import { moveOn } from './move-on.ts'
import { repositoryAt } from '../../backups/repository/repository.ts'
import { restoreVolumes, type RestoreVolumesOptions } from './restore.ts'
import { saveVolumes } from '../../backups/volumes/save.ts'

/** The flags that all its subcommands have. */
export interface VolumeBackupFlags {
  readonly dataDir?: string
  readonly kubeconfig?: string
  readonly passwordFile: string
  readonly s3Endpoint?: string
  readonly s3Region?: string
}

/** Saves all local volumes now. No schedule deletes such a backup. */
export async function backUp(
  place: string,
  flags: VolumeBackupFlags,
): Promise<readonly VolumeJobReport[]> {
  const session = await open(place, flags)
  const stamp = new Date(realClock.wallTime()).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  session.tell(`the name of this backup is manual-${stamp}`)
  return saveVolumes(session, `manual-${stamp}`, await localVolumes(session.client))
}

/** Brings back the local volumes that their nodes lack. */
export async function restore(
  place: string,
  flags: VolumeBackupFlags,
  choice: RestoreVolumesOptions,
): Promise<readonly VolumeJobReport[]> {
  const given = {
    '--from': place,
    '--password-file': flags.passwordFile,
    '--s3-endpoint': flags.s3Endpoint,
    '--s3-region': flags.s3Region,
    '--kubeconfig': flags.kubeconfig,
    '--data-dir': flags.dataDir,
  }
  const accessFlags = Object.entries(given).flatMap(([flag, value]) => (value ? [flag, value] : []))
  const session = await open(place, flags)
  return moveOn(session, choice.moves, await restoreVolumes(session, { ...choice, accessFlags }))
}

/** The saved volumes at a place. It needs no cluster. */
export async function list(
  place: string,
  flags: VolumeBackupFlags,
): Promise<readonly ResticVolumeSnapshot[]> {
  return listSaved(await repositoryOf(place, flags))
}

async function repositoryOf(
  place: string,
  flags: VolumeBackupFlags,
): Promise<VolumeBackupContext['repository']> {
  if (isS3Url(place)) adoptKeys((await serviceVariablesIfInstalled()) ?? {})
  const s3 = { backupS3Endpoint: flags.s3Endpoint ?? '', backupS3Region: flags.s3Region ?? '' }
  return repositoryAt(locationOf(place, s3), flags.passwordFile)
}

async function open(place: string, flags: VolumeBackupFlags): Promise<VolumeBackupContext> {
  const repository = await repositoryOf(place, flags)
  const { client } = await openCluster(flags, { writes: true })
  return { client, repository, signal: abortOnSignals(), tell: console.error }
}
