import { ConfigMap, PersistentVolume } from '../api/generated/core.ts'
import { isDeleting } from '../api/objects/resource.ts'
import { hasStatus, type KubeClient } from '../client/kube-client.ts'

/** Keelson 0.4 kept a PersistentVolume here between its deletion and its creation elsewhere. */
const MOVING = { namespace: 'kube-system', name: 'keelson-moving-volume' }

/** Makes the PersistentVolume that an interrupted `--move` of Keelson 0.4 has deleted. */
export async function recoverMoving(client: KubeClient): Promise<void> {
  const text = (await client.get(ConfigMap, MOVING))?.data?.['volume']
  if (text === undefined) return
  const wanted = JSON.parse(text) as PersistentVolume
  const at = { name: wanted.metadata.name }
  const found = await client.get(PersistentVolume, at)
  if (found !== undefined && isDeleting(found)) {
    const changes = { metadata: { uid: found.metadata.uid, finalizers: null } }
    await client.patch(PersistentVolume, at, changes).catch((error: unknown) => {
      if (!hasStatus(error, 404)) throw error
    })
  }
  if (found === undefined || isDeleting(found)) await client.create(PersistentVolume, wanted)
  await client.delete(ConfigMap, MOVING)
}
