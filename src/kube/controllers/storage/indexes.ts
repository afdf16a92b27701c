import { PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/generated/core.ts'
import { keyOf } from '../../api/objects/resource.ts'
import { claimNamesOf } from '../../api/objects/volumes.ts'
import type { Index } from '../../client/cache/cache.ts'

/** Claims by `spec.volumeName`. Those without one have the empty term. */
export const CLAIMS_BY_VOLUME: Index<PersistentVolumeClaim> = {
  resource: PersistentVolumeClaim,
  termsOf: ({ spec }) => [spec.volumeName ?? ''],
}

/** Volumes by the key of the claim that they refer to. Free ones have the empty term. */
export const VOLUMES_BY_CLAIM: Index<PersistentVolume> = {
  resource: PersistentVolume,
  termsOf: ({ spec: { claimRef } }) => [
    claimRef ? keyOf({ namespace: claimRef.namespace, name: claimRef.name ?? '' }) : '',
  ],
}

/** Pods by the keys of the claims that they use. */
export const PODS_BY_CLAIM: Index<Pod> = {
  resource: Pod,
  termsOf: (pod) =>
    claimNamesOf(pod).map((name) => keyOf({ namespace: pod.metadata.namespace, name })),
}
