import { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { VolumeAttachment } from '../../api/generated/storage.ts'
import { keyOf } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'

/** Claims by `spec.volumeName`. Those without one have the empty term. */
export const CLAIMS_BY_VOLUME: InformerIndex<PersistentVolumeClaim> = {
  resource: PersistentVolumeClaim,
  termsOf: ({ spec }) => [spec.volumeName ?? ''],
}

/** Volumes by the key of the claim that they refer to. Free ones have the empty term. */
export const VOLUMES_BY_CLAIM: InformerIndex<PersistentVolume> = {
  resource: PersistentVolume,
  termsOf: ({ spec: { claimRef } }) => [
    claimRef ? keyOf({ namespace: claimRef.namespace, name: claimRef.name ?? '' }) : '',
  ],
}

/** The attachments of PersistentVolumes by their node. Those with other names are a user's. */
export const ATTACHMENTS_BY_NODE: InformerIndex<VolumeAttachment> = {
  resource: VolumeAttachment,
  termsOf: ({ metadata, spec }) =>
    spec.source.persistentVolumeName && /^csi-[0-9a-f]{64}$/.test(metadata.name)
      ? [spec.nodeName]
      : [],
}
