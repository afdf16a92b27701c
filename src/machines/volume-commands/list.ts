import { PersistentVolume, PersistentVolumeClaim } from '../../kube/api/generated/core.ts'
import { conditionOf } from '../../kube/api/objects/conditions.ts'
import {
  claimText,
  CLAIM_CONDITIONS,
  isDiscarded,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../kube/api/objects/local-volumes.ts'
import { compareText, isDeleting } from '../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../kube/api/objects/volume-placement.ts'
import { classNameOf } from '../../kube/api/objects/volumes.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'

/** A row of `keelson volume list`. */
export interface VolumeListRow extends Readonly<
  Record<'claim' | 'volume' | 'class' | 'size' | 'node' | 'state', string>
> {
  /** About its copy, its move, its deletion, and files that a failover has set aside. */
  readonly notes: readonly string[]
}

/** The local volumes of a cluster, also those of deleted claims. */
export async function listVolumes(client: KubeClient): Promise<readonly VolumeListRow[]> {
  const [volumes, claims, placements] = await Promise.all([
    client.list(PersistentVolume),
    client.list(PersistentVolumeClaim),
    client.list(VolumePlacement).catch((error: unknown) => {
      if (!hasStatus(error, 403, 404)) throw error
    }),
  ])
  const rows = volumes.items.filter(nodeOfVolume).map((volume) => {
    const claim = claims.items.find(({ metadata }) => metadata.uid === volume.spec.claimRef?.uid)
    const placement = placements?.items.find(({ spec }) => spec.volumeUid === volume.metadata.uid)
    return rowOf(volume, claim, placement)
  })
  return rows.toSorted((a, b) => compareText(a.claim, b.claim))
}

function rowOf(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
  placement: VolumePlacement | undefined,
): VolumeListRow {
  const { metadata, spec, status } = volume
  const fate = isDeleting(volume) ? 'erasing' : 'deleted'
  const state = isDiscarded(volume) ? fate : (status.phase ?? '').toLowerCase()
  const why = metadata.annotations?.[VOLUME_MARKS.kept]
  const kept = why
    ? `Kept, because ${why}`
    : `Kept for a rewind since ${status.lastPhaseTransitionTime}`
  const said = [CLAIM_CONDITIONS.work, CLAIM_CONDITIONS.copy, CLAIM_CONDITIONS.loss].flatMap(
    (type) => conditionOf(claim?.status.conditions, type)?.message ?? [],
  )
  const displaced = Object.entries(placement?.status?.nodes ?? {}).flatMap(
    ([node, { aside = [] }]) => aside.map((path) => `Set aside in ${node}:${path}`),
  )
  return {
    claim: spec.claimRef ? claimText(volume) : '',
    volume: metadata.name,
    class: classNameOf(volume) ?? '',
    size: spec.capacity?.['storage'] ?? '',
    node: nodeOfVolume(volume) ?? '',
    state,
    notes: [...(state === 'deleted' ? [kept] : []), ...said, ...displaced],
  }
}
