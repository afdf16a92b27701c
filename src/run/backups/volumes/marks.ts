import { listSaved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { PersistentVolume } from '../../../kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { savedOf, savedText } from '../../../kube/api/objects/volume-backup.ts'
import { hasStatus } from '../../../kube/client/kube-client.ts'
import { localVolumes, type Session } from './cluster.ts'
import { nextSaved } from './retention.ts'

/** Writes into each PersistentVolume what the repository holds of it. */
export async function markVolumes({ client, repository, signal }: Session): Promise<void> {
  const held = { place: repository.url, saved: await listSaved(repository, signal) }
  for (const { object, handle } of await localVolumes(client)) {
    const { uid, annotations } = object.metadata
    const next = nextSaved(handle, savedOf(object), held)
    const text = next && savedText(next)
    if (text === annotations?.[VOLUME_MARKS.saved]) continue
    const patch = { metadata: { uid, annotations: { [VOLUME_MARKS.saved]: text ?? null } } }
    await client.patch(PersistentVolume, object.metadata, patch).catch((error: unknown) => {
      if (!hasStatus(error, 404, 409)) throw error
    })
  }
}
