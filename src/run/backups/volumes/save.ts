import { listSaved, restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { storageBytes } from '../../../kube/csi-protocol/capabilities.ts'
import { askAgent, report, type LocalVolume, type Report, type Session } from './cluster.ts'
import { markVolumes } from './marks.ts'
import { prepareRepository, repositoryForNodes } from './repository.ts'
import { expiredSnapshots, type Retention } from './retention.ts'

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
    const shapes = Object.fromEntries(
      own.map(({ handle, object: { spec } }) => [
        handle,
        { capacityBytes: storageBytes(spec.capacity), storageClass: spec.storageClassName },
      ]),
    )
    const work = { type: 'save', backup, volumes, claims, shapes, repositoryId } as const
    const results = await askAgent(session, node, work, repository)
    const reports = results.flatMap((result) => {
      const meant = own.filter(({ handle }) => handle === result.volume)
      return meant.map((volume) => report(session, volume, result, 'VolumeBackupFailed'))
    })
    return Promise.all(reports)
  })
  const reports = (await Promise.all(jobs)).flat()
  await markVolumes(session)
  return reports
}

/** Deletes the expired snapshots, and the data that only they had. */
export async function pruneVolumes(
  { repository, signal }: Session,
  rules: Retention,
): Promise<void> {
  const ids = expiredSnapshots(await listSaved(repository, signal), rules).map(({ id }) => id)
  if (ids.length > 0) await restic(repository, ['forget', '--prune', ...ids], { signal })
}
