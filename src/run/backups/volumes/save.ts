import { originOf } from '../../../backup/archive/index.ts'
import {
  listSaved,
  newestComplete,
  restic,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { Saved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { askAgent, report, type LocalVolume, type Report, type Session } from './cluster.ts'
import { prepareRepository, repositoryForNodes } from './repository.ts'

/** Has all nodes save their volumes, under the name of a backup. */
export async function saveVolumes(
  session: Session,
  backup: string,
  all: readonly LocalVolume[],
): Promise<readonly Report[]> {
  await prepareRepository(session.repository, session.signal)
  const { repository, id: repositoryId } = await repositoryForNodes(
    session.repository,
    session.signal,
  )
  const jobs = [...new Set(all.map(({ node }) => node))].map(async (node) => {
    const own = all.filter((volume) => volume.node === node)
    const volumes = [...new Set(own.map(({ handle }) => handle))]
    session.tell(`saving the volumes of ${node}`)
    const claims = Object.fromEntries(own.map(({ handle, claim }) => [handle, claim]))
    const work = { type: 'save', backup, volumes, claims, repositoryId } as const
    const results = await askAgent(session, node, work, repository)
    const reports = results.flatMap((result) => {
      const meant = own.filter(({ handle }) => handle === result.volume)
      return meant.map((volume) => report(session, volume, result, 'VolumeBackupFailed'))
    })
    return Promise.all(reports)
  })
  return (await Promise.all(jobs)).flat()
}

/** What decides which snapshots stay. */
export interface Retention {
  readonly clusterId: string
  /** The names of the store's backups that still exist. */
  readonly backups: readonly string[]
  /** The handles of the volumes that still exist. */
  readonly volumes: readonly string[]
}

/**
 * The cluster's scheduled snapshots whose backup is gone. What a restore would take for a volume
 * that exists stays with its group, so a run of failures leaves it one. Takes the oldest first.
 */
export function expiredSnapshots(saved: readonly Saved[], rules: Retention): readonly Saved[] {
  const newest = newestComplete(saved)
  const needed = rules.volumes.flatMap((volume) => {
    const last = newest.get(volume) ?? saved.findLast((one) => one.volume === volume)
    return last ? [volume, ...last.group].map((one) => `${last.backup}/${one}`) : []
  })
  return saved.filter(({ volume, backup }) => {
    if (originOf(backup)?.clusterId !== rules.clusterId) return false
    if (needed.includes(`${backup}/${volume}`)) return false
    return !rules.backups.includes(backup)
  })
}

/** Deletes the expired snapshots, and the data that only they had. */
export async function pruneVolumes(
  { repository, signal }: Session,
  rules: Retention,
): Promise<void> {
  const ids = expiredSnapshots(await listSaved(repository, signal), rules).map(({ id }) => id)
  if (ids.length > 0) await restic(repository, ['forget', '--prune', ...ids], { signal })
}
