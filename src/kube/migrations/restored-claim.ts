import { PersistentVolumeClaim, type PersistentVolume } from '../api/generated/core.ts'
import { descentAfter, descentOf, type VolumeAncestry } from '../api/objects/lineage/descent.ts'
import type { KubeClient } from '../client/kube-client.ts'

/** The name that the provisioner gives a volume, with the UID of its claim, or a restore does. */
const GENERATED_NAME = /^pvc-/

interface RestoredVolume {
  readonly object: PersistentVolume
  readonly handle: string
  /** `NAMESPACE/NAME`; empty if it has none. */
  readonly claim: string
}

interface SavedVolume {
  readonly volume: string
  readonly claim?: string | undefined
  readonly time: number
}

/**
 * Keelson 0.5 has not recorded from where it restored a deleted claim. Such a volume is not named
 * after its claim's UID, and descends from the volumes that the claim's earlier backups have.
 */
export async function inferDescent(
  client: KubeClient,
  { object, handle, claim }: RestoredVolume,
  saved: readonly SavedVolume[],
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
