import { protectionsOf, type ClaimBackupProtection } from '../../../kube/api/backups/protection.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { isReplicated } from '../../../kube/api/objects/local-volumes.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'

/** What protects each claim of a cluster now. */
export async function readProtections(
  client: KubeClient,
): Promise<readonly ClaimBackupProtection[]> {
  const { items: volumes } = await client.list(PersistentVolume)
  if (volumes.length === 0) return []
  const { items: claims } = await client.list(PersistentVolumeClaim)
  // A cluster without such volumes may lack the kind.
  const placements = volumes.some(isReplicated) ? (await client.list(VolumePlacement)).items : []
  return protectionsOf({ claims, volumes, placements }, realClock.wallTime())
}
