import type { PersistentVolumeClaim } from '../../api/generated/core.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { SNAPSHOT_GROUP, VolumeSnapshot, type VolumeSnapshotContent } from './resources.ts'

/** The label of a content that names the node on which a per-node driver keeps the snapshot. */
export const MANAGED_BY = 'snapshot.storage.kubernetes.io/managed-by'

/** The finalizer that keeps a claim until its snapshots are taken. */
export const SOURCE_PROTECTION = 'snapshot.storage.kubernetes.io/pvc-as-source-protection'
/** The finalizer that keeps a snapshot until the claims that restore it have their volumes. */
export const SNAPSHOT_PROTECTION =
  'snapshot.storage.kubernetes.io/volumesnapshot-as-source-protection'
/** The finalizer that keeps a content until its deletion policy has been carried out. */
export const CONTENT_PROTECTION =
  'snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection'
/** The annotation of a content that its snapshot has let go. A driver's sidecar reads it too. */
export const RELEASED = 'snapshot.storage.kubernetes.io/volumesnapshot-being-deleted'
/** The annotation of a content that names the Secret for the driver's calls. */
export const SECRET_NAME = 'snapshot.storage.kubernetes.io/deletion-secret-name'
/** The annotation with that Secret's namespace. */
export const SECRET_NAMESPACE = 'snapshot.storage.kubernetes.io/deletion-secret-namespace'

/** The name of a snapshot's content. Its user chose it, so {@link isReservedFor} must agree. */
export function contentNameOf({ metadata, spec, status }: VolumeSnapshot): string {
  const given = status?.boundVolumeSnapshotContentName ?? spec.source.volumeSnapshotContentName
  return given ?? `snapcontent-${metadata.uid}`
}

/** Whether the content's reference means this snapshot. An administrator's may lack the uid. */
export function isReservedFor({ spec }: VolumeSnapshotContent, snapshot: VolumeSnapshot): boolean {
  const { metadata } = snapshot
  const { namespace, name, uid } = spec.volumeSnapshotRef
  const isNamed = namespace === metadata.namespace && name === metadata.name
  return isNamed && (!uid || uid === metadata.uid)
}

/** Whether each of the two refers to the other, the content by uid. */
export function areBound(content: VolumeSnapshotContent, snapshot: VolumeSnapshot): boolean {
  const isNamed = contentNameOf(snapshot) === content.metadata.name
  return isNamed && isReservedFor(content, snapshot) && !!content.spec.volumeSnapshotRef.uid
}

/** The name of the snapshot in the claim's namespace from which it shall be filled. */
export function sourceSnapshotName({ metadata, spec }: PersistentVolumeClaim): string | undefined {
  const source = spec.dataSourceRef ?? spec.dataSource
  const isSnapshot = source?.apiGroup === SNAPSHOT_GROUP && source.kind === VolumeSnapshot.kind
  const isHere = (spec.dataSourceRef?.namespace || metadata.namespace) === metadata.namespace
  return isSnapshot && isHere ? source.name : undefined
}

/** Whether a claim still needs the snapshot. One that came after its deletion does not count. */
export function awaitsRestore(claim: PersistentVolumeClaim, snapshot: VolumeSnapshot): boolean {
  const { name, deletionTimestamp } = snapshot.metadata
  if (sourceSnapshotName(claim) !== name || claim.spec.volumeName || isDeleting(claim)) return false
  return deletionTimestamp === undefined || claim.metadata.creationTimestamp <= deletionTimestamp
}
