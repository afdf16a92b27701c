import { Node } from '../../api/generated/core.ts'
import { LOCAL_DRIVER } from '../../api/objects/local-volumes.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import type { ReconcileContext, ReconcilePlan } from '../../client/runner/controller.ts'
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'
import { isManaged, isNodeLocal } from '../csi-controllers/drivers.ts'
import { areBound, CONTENT_PROTECTION, MANAGED_BY, RELEASED } from './binding.ts'
import { deleteSnapshot, lookUpSnapshot, takeSnapshot } from './driver-tasks.ts'
import { VolumeSnapshot, VolumeSnapshotContent } from './resources.ts'

type SnapshotContentReconcilePlan = ReconcilePlan<never, never>

/** A driver may upload a snapshot after it has taken it, and CSI announces no end of that. */
const READY_POLL_MS = 5000

/** The next step of a VolumeSnapshotContent. Those of other drivers are left to their sidecars. */
export function planContent(
  content: VolumeSnapshotContent,
  context: ReconcileContext,
): SnapshotContentReconcilePlan {
  const { spec, status } = content
  if (!isManaged(context, spec.driver)) return {}
  if (isDeleting(content)) return planDeletion(content, context)
  if (!hasFinalizer(content, CONTENT_PROTECTION)) {
    return { writes: [addFinalizer(VolumeSnapshotContent, content, CONTENT_PROTECTION)] }
  }
  if (status?.readyToUse === true) return {}
  // A local snapshot is ready once it has a handle, unless the store was restored. Taking it again
  // would give it the files of today.
  const isTaken = spec.driver === LOCAL_DRIVER && status?.snapshotHandle !== undefined
  const ask = spec.source.volumeHandle === undefined || isTaken ? lookUpSnapshot : takeSnapshot
  const wakeAt = status?.snapshotHandle === undefined ? undefined : context.now + READY_POLL_MS
  return { writes: [ask(content, context)], wakeAt }
}

function planDeletion(
  content: VolumeSnapshotContent,
  context: ReconcileContext,
): SnapshotContentReconcilePlan {
  if (!hasFinalizer(content, CONTENT_PROTECTION)) return {}
  if (isInUse(content, context)) {
    return { events: [warning('SnapshotDeletePending', 'its VolumeSnapshot still exists')] }
  }
  const unprotect = removeFinalizer(VolumeSnapshotContent, content, CONTENT_PROTECTION)
  if (content.spec.deletionPolicy === 'Retain') return { writes: [unprotect] }
  if (isOrphaned(content, context)) {
    const events = [
      warning(
        'SnapshotAbandoned',
        'its node no longer exists, so its files on that node were not deleted',
      ),
    ]
    return { writes: [unprotect], events }
  }
  return { writes: [deleteSnapshot(content, context), unprotect] }
}

function isOrphaned({ metadata, spec }: VolumeSnapshotContent, view: InformerCacheReader): boolean {
  const name = metadata.labels?.[MANAGED_BY]
  return name !== undefined && isNodeLocal(view, spec.driver) && !view.get(Node, { name })
}

function isInUse(content: VolumeSnapshotContent, view: InformerCacheReader): boolean {
  if (content.metadata.annotations?.[RELEASED] !== undefined) return false
  const { namespace, name = '' } = content.spec.volumeSnapshotRef
  const snapshot = view.get(VolumeSnapshot, { namespace, name })
  return snapshot !== undefined && areBound(content, snapshot)
}
