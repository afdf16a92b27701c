import { PersistentVolume } from '../../../kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { savedOf, savedText } from '../../../kube/api/objects/volume-backup.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { localVolumes } from './cluster.ts'
import { nextSaved, type Holdings } from './retention.ts'

/** Writes into each PersistentVolume what a repository holds of it. False if that is none. */
export async function markVolumes(client: KubeClient, held: Holdings): Promise<boolean> {
  const volumes = await localVolumes(client)
  for (const { object, handle } of volumes) {
    const { uid, annotations } = object.metadata
    const next = nextSaved(handle, savedOf(object), held)
    const text = next && savedText(next)
    if (text === annotations?.[VOLUME_MARKS.saved]) continue
    const patch = { metadata: { uid, annotations: { [VOLUME_MARKS.saved]: text ?? null } } }
    await client.patch(PersistentVolume, object.metadata, patch).catch((error: unknown) => {
      if (!hasStatus(error, 404, 409)) throw error
    })
  }
  return volumes.some(({ handle }) => held.saved.some(({ volume }) => volume === handle))
}
