// What the store says about the claims whose data is in the backups.
import { claimFactsOf, type ClaimWithStoredVolumes } from '../../../kube/api/backups/claim-data.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { localVolumeOf, type LocalVolume } from './cluster.ts'

/** The facts of the claim that has this volume. */
export function factsOfVolume({ claim, object }: LocalVolume): ClaimWithStoredVolumes {
  return claimFactsOf(claim, [object], object)
}

/** All local volumes, also those that a rewind can still bring back, and the claims without one. */
export async function readClaims(client: KubeClient): Promise<readonly ClaimWithStoredVolumes[]> {
  const all = await client.list(PersistentVolume)
  const volumes = all.items.flatMap((one) => localVolumeOf(one) ?? [])
  const bound = new Set(volumes.map(({ object }) => object.spec.claimRef?.uid))
  const { items } = await client.list(PersistentVolumeClaim)
  const others = items.filter(({ metadata }) => !bound.has(metadata.uid))
  return [
    ...volumes.map(factsOfVolume),
    ...others.map(({ metadata }) => claimFactsOf(keyOf(metadata), [], undefined)),
  ]
}
