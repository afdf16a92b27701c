// What the store says about the claims whose data is in the backups.
import type { ResticVolumeSnapshot } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { claimFactsOf, type ClaimWithStoredVolumes } from '../../../kube/api/backups/claim-data.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/api/generated/core.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import {
  descentAfter,
  descentOf,
  type VolumeAncestry,
} from '../../../kube/api/objects/lineage/descent.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { localVolumeOf, type LocalVolume } from './cluster.ts'

/** The name that the provisioner gives a volume, with the UID of its claim, or a restore does. */
const GENERATED_NAME = /^pvc-/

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

/**
 * Keelson 0.5 has not recorded from where it restored a deleted claim. Such a volume is not named
 * after its claim's UID, and descends from the volumes that the claim's earlier backups have.
 */
export async function inferDescent(
  client: KubeClient,
  { object, handle, claim }: LocalVolume,
  saved: readonly ResticVolumeSnapshot[],
): Promise<VolumeAncestry | undefined> {
  const { name, creationTimestamp } = object.metadata
  const { namespace, name: claimName = '', uid } = object.spec.claimRef ?? {}
  if (!GENERATED_NAME.test(name) || name === `pvc-${uid}` || descentOf(object)) return undefined
  // The creation time has whole seconds.
  const madeAt = Date.parse(creationTimestamp) + 1000
  const earlier = saved.filter((one) => !!claim && one.claim === claim && one.time < madeAt)
  const descent = descentAfter(handle, undefined, {
    ancestors: earlier.map(({ volume }) => volume).toReversed(),
  })
  if (descent.ancestors.length === 0) return undefined
  // A claim that a rewind has brought back has a new UID too, but is younger than its volume.
  const { metadata } =
    (await client.get(PersistentVolumeClaim, { namespace, name: claimName })) ?? {}
  return metadata && Date.parse(metadata.creationTimestamp) < madeAt ? descent : undefined
}
