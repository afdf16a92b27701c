// The simulator cannot run an older release. An upgrade therefore turns the cluster's data into
// what that release would have left, and today's code starts on that.
import { ConfigMap } from '../../../../kube/api/generated/core.ts'
import { VOLUME_MARKS } from '../../../../kube/api/objects/local-volumes.ts'
import type { KubeObject } from '../../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../../kube/api/objects/volume-placement.ts'
import type { VolumeLifecycleCluster } from './life-cluster.ts'
import type { SimBackupLocation } from './sim-backup-location.ts'

const NEW_FIELDS = {
  descent: undefined,
  binding: undefined,
  restoredAt: undefined,
  noticed: undefined,
}

/** Removes all that Keelson 0.5 did not record. Keelson 0.4 did not record backups either. */
export function forgetLineage(
  { api, nodes }: VolumeLifecycleCluster,
  place: SimBackupLocation,
  release: '0.4' | '0.5',
): void {
  const marks: string[] = [
    VOLUME_MARKS.descent,
    VOLUME_MARKS.unlisted,
    ...(release === '0.4' ? [VOLUME_MARKS.saved] : []),
  ]
  const asWritten = (object: KubeObject): KubeObject | [] => {
    if (object.kind === ConfigMap.kind) return []
    if (object.kind === VolumePlacement.kind) {
      const placement = object as VolumePlacement
      return { ...placement, spec: { ...placement.spec, ...NEW_FIELDS } } as VolumePlacement
    }
    const kept = Object.entries(object.metadata.annotations ?? {}).filter(
      ([key]) => !marks.includes(key),
    )
    return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(kept) } }
  }
  api.rewrite(api.backUp().objects.flatMap(asWritten))
  for (const file of place.everTaken)
    file.store = { ...file.store, objects: file.store.objects.flatMap(asWritten) }
  place.saved = place.saved.map((one) => ({ ...one, ancestors: undefined }))
  for (const { disk } of nodes.flatMap(({ volumes }) => [...volumes.values()])) {
    disk.record &&= { ...disk.record, ...NEW_FIELDS }
  }
}
