import { listSaved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { PersistentVolume } from '../../../kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { savedOf, savedText } from '../../../kube/api/objects/volume-backup.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { readLedger } from '../repository/ledger-file.ts'
import { localVolumes, type LocalVolume, type Session } from './cluster.ts'
import { placeOf } from '../repository/repository-files.ts'
import { nextSaved, type Holdings } from '../repository/retention.ts'

const ATTEMPTS_MAX = 5

/**
 * Writes into each PersistentVolume what a repository holds of it. False if the repository has
 * nothing to do with any. `given` may be older than a mark: a backup can end during a round.
 */
export async function markVolumes(
  client: KubeClient,
  given: Holdings,
  source: Pick<Session, 'repository' | 'signal'>,
): Promise<boolean> {
  let held = given
  let isConcerned = false
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    const volumes = await localVolumes(client)
    // A listing that begins after the marks were read has all that they name, unless that is gone.
    if (volumes.some((one) => namesUnknown(one, held))) held = await readAgain(held, source)
    let isDone = true
    for (const volume of volumes) {
      isConcerned ||= savedOf(volume.object)?.place === held.place
      isConcerned ||= held.saved.some((one) => one.volume === volume.handle)
      if (!(await mark(client, volume, held))) isDone = false
    }
    if (isDone) return isConcerned
  }
  throw new Error('cannot record the backups in their PersistentVolumes, which keep changing')
}

/** Whether a volume's mark names a backup at this place of which `held` lacks a snapshot. */
function namesUnknown({ object, handle }: LocalVolume, held: Holdings): boolean {
  const before = savedOf(object)
  if (before?.place !== held.place) return false
  const all = held.saved.filter(({ backup }) => backup === before.backup)
  const has = (name: string): boolean => all.some(({ volume }) => volume === name)
  return all.find(({ volume }) => volume === handle)?.group.every(has) !== true
}

async function readAgain(
  held: Holdings,
  { repository, signal }: Pick<Session, 'repository' | 'signal'>,
): Promise<Holdings> {
  const { proofs, damage } = await readLedger(placeOf(repository, signal))
  const saved = await listSaved(repository, signal).catch((error: unknown) => {
    // The round has found the repository too damaged to open, and it still is.
    if (held.saved.length === 0 && damage.length > 0 && !signal.aborted) return []
    throw error
  })
  return { place: held.place, saved, proofs: { ...proofs, ...held.proofs } }
}

/** False if the volume has changed since it was read. */
async function mark(
  client: KubeClient,
  { object, handle }: LocalVolume,
  held: Holdings,
): Promise<boolean> {
  const { uid, resourceVersion, annotations } = object.metadata
  const next = nextSaved(handle, savedOf(object), held)
  const text = next && savedText(next)
  if (text === annotations?.[VOLUME_MARKS.saved]) return true
  const metadata = { uid, resourceVersion, annotations: { [VOLUME_MARKS.saved]: text ?? null } }
  try {
    await client.patch(PersistentVolume, object.metadata, { metadata })
    return true
  } catch (error) {
    if (!hasStatus(error, 404, 409)) throw error
    return hasStatus(error, 404)
  }
}
