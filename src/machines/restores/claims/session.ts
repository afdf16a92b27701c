// What the commands for points and restores work with, from their flags.
import { randomUUID } from 'node:crypto'
import {
  familiesAmong,
  listBackups,
  openPlace,
  originOf,
} from '../../../store/backup/archive/index.ts'
import {
  owns,
  strangersTo,
  type BackupLocationConfig,
} from '../../../store/backup/archive/index.ts'
import { errorText, printable, UsageError } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import type { ResticVolumeSnapshot } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import { repositoryAt, withKeyOf } from '../../backups/repository/repository.ts'
import { markListed } from '../../backups/volumes/marks.ts'
import { abortOnSignals } from '../../../kube/control-plane/process/remote-deps.ts'
import { commandClient } from '../../layout/discovery.ts'
import {
  openTarget,
  type ConnectedKubeApiTarget,
  type CommandAccessNeeds,
  type ClusterTargetFlags,
} from '../../find-cluster/api.ts'
import { backupSettingsOf, encryptionFileOf } from '../../find-cluster/backup-settings.ts'
import { chooseTarget } from '../../backups/backup.ts'
import { connectorOf } from '../../backups/over-client.ts'
import { askOwner } from '../../../store/backup/history/ask-owner.ts'
import { findOwnCluster } from '../../find-cluster/index.ts'
import type { LocalKeelsonInstallation } from '../../find-cluster/own-cluster.ts'
import { RestorePointAgentClient } from './restore-point-agent-client.ts'
import { restoreOnNode } from './fill.ts'
import { listWithDamage } from './known-damage.ts'
import type { RestoreCommandDeps } from './session-type.ts'

export type { RestoreCommandDeps }

const NO_REPOSITORY = /Is there a repository at the following location/

/** The flags that choose a cluster and a place of backups. */
export interface RestoreAccessFlags extends ClusterTargetFlags {
  readonly from?: string
  readonly passwordFile?: string
  readonly s3Endpoint?: string
  readonly s3Region?: string
}

/** A place of backups, and the volumes that are saved there. */
export interface OpenedVolumeBackups {
  readonly location: BackupLocationConfig
  /** For encrypted snapshots. */
  readonly passwordFile?: string | undefined
  readonly repository: ResticRepositoryAccess | undefined
  readonly saved: readonly ResticVolumeSnapshot[]
  /** Whether a backup is left out, because it is another store's and the user named no place. */
  readonly isForeign?: ((backup: string) => boolean) | undefined
  /** This member's `--encryption-provider-config`. */
  readonly encryptionFile?: string | undefined
  /** Why the saved volumes cannot be listed. The points on nodes can be used all the same. */
  readonly failure?: Error | undefined
}

/** The cluster of the flags, as its administrator if it is this host's. */
export async function openCluster(
  flags: ClusterTargetFlags,
  purpose?: CommandAccessNeeds,
): Promise<ConnectedKubeApiTarget & { readonly client: KubeClient }> {
  const target = await openTarget(flags, { ...purpose, needsAdministrator: true })
  return { ...target, client: commandClient(target.access, target.transport) }
}

/**
 * The place of the flags, or else that of this member's schedule, if there is either. `onOpen`
 * may begin other work on the repository while it is listed.
 */
export async function openBackups(
  flags: RestoreAccessFlags,
  onOpen?: (repository: ResticRepositoryAccess) => unknown,
): Promise<OpenedVolumeBackups | undefined> {
  const own = await findOwnCluster(flags.dataDir)
  if (flags.from === undefined && (await backupSettingsOf(own)).backupTo === '') {
    if (flags.passwordFile === undefined) return undefined
    throw new UsageError('--password-file needs --from, since this host has no schedule of backups')
  }
  const choice = { ...flags, to: flags.from, volumes: false }
  const { location, passwordFile } = await chooseTarget(own, choice)
  const isForeign = own && flags.from === undefined ? await foreignIn(location, own) : undefined
  const place = { location, passwordFile, isForeign, encryptionFile: await encryptionFileOf(own) }
  if (!passwordFile) return { ...place, repository: undefined, saved: [] }
  try {
    const repository = await withKeyOf('user', await repositoryAt(location, passwordFile))
    onOpen?.(repository)
    const all = await listWithDamage(repository, tell)
    return { ...place, repository, saved: all.filter(({ backup }) => isForeign?.(backup) !== true) }
  } catch (cause) {
    // A schedule makes the repository with its first volume.
    const isEmpty = flags.from === undefined && NO_REPOSITORY.test(errorText(cause))
    const text = `cannot read the saved volumes in ${location.url}: ${errorText(cause)}`
    const failure = isEmpty ? undefined : new Error(text, { cause })
    return { ...place, repository: undefined, saved: [], failure }
  }
}

/** Undefined unless the cluster shares its place with an unrelated store. */
async function foreignIn(
  location: BackupLocationConfig,
  cluster: LocalKeelsonInstallation,
): Promise<OpenedVolumeBackups['isForeign']> {
  // Whatever reads the place next reports its fault, and the points on nodes work without it.
  const backups = await listBackups(openPlace(location, process.env)).catch(() => [])
  if (familiesAmong(backups).length < 2) return undefined
  const strangers = strangersTo(await connectorOf(cluster)(askOwner), backups)
  return (backup) => strangers.some((store) => owns(store, originOf(backup)))
}

/** `parts` replaces the terminal and the process's signals. */
export function sessionFor(
  client: KubeClient,
  backups: Pick<OpenedVolumeBackups, 'repository' | 'saved'> | undefined,
  parts: Pick<RestoreCommandDeps, 'signal' | 'tell'> = { signal: abortOnSignals(), tell },
): RestoreCommandDeps {
  const { repository, saved = [] } = backups ?? {}
  const { signal } = parts
  const common = {
    client,
    agents: new RestorePointAgentClient(client),
    repository,
    signal,
    tell: parts.tell,
  }
  return {
    ...common,
    clock: realClock,
    newId: randomUUID,
    download: (node, work) => restoreOnNode(common, node, work),
    markSaved: async () => repository && markListed({ client, repository, signal }, saved),
  }
}

function tell(text: string): void {
  console.error(printable(text))
}
