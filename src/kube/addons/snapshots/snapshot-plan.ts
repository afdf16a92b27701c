import { PersistentVolumeClaim } from '../../api/generated/core.ts'
import { isDeleting, keyOf } from '../../api/objects/resource.ts'
import { formatQuantity, NANO } from '../../api/quantity.ts'
import { timeText } from '../../api/times.ts'
import { normal, warning } from '../../client/event-recorder.ts'
import type { ReconcileContext } from '../../client/runner/controller.ts'
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'
import { patch, remove, task, type Write } from '../../client/runner/writes.ts'
import {
  areBound,
  awaitsRestore,
  contentNameOf,
  isReservedFor,
  RELEASED,
  SNAPSHOT_PROTECTION,
} from './binding.ts'
import { planNewContent } from './new-content.ts'
import { refusal, type VolumeSnapshotReconcilePlan } from './refusal.ts'
import { VolumeSnapshot, VolumeSnapshotContent } from './resources.ts'

/** The next step of a VolumeSnapshot. */
export function planSnapshot(
  snapshot: VolumeSnapshot,
  context: ReconcileContext,
): VolumeSnapshotReconcilePlan {
  const name = contentNameOf(snapshot)
  const content = context.get(VolumeSnapshotContent, { name })
  if (isDeleting(snapshot)) return planDeletion(snapshot, content, context)
  if (!hasFinalizer(snapshot, SNAPSHOT_PROTECTION)) {
    return { writes: [addFinalizer(VolumeSnapshot, snapshot, SNAPSHOT_PROTECTION)] }
  }
  const refuse = (reason: string, problem: string): VolumeSnapshotReconcilePlan =>
    refusal(snapshot, context.now, reason, `VolumeSnapshotContent "${name}" ${problem}`)
  const isStatic = snapshot.spec.source.volumeSnapshotContentName !== undefined
  if (content === undefined) {
    // A second snapshot under the same name would hold other data.
    const wasBound = snapshot.status?.boundVolumeSnapshotContentName !== undefined
    if (isStatic || wasBound) return refuse('SnapshotContentMissing', 'is missing')
    return planNewContent(snapshot, context)
  }
  if (!isReservedFor(content, snapshot)) {
    return refuse('SnapshotContentMisbound', 'is bound to a different snapshot')
  }
  if (areBound(content, snapshot)) return report(snapshot, content)
  const { resourceVersion } = content.metadata
  const spec = { volumeSnapshotRef: { uid: snapshot.metadata.uid } }
  return {
    writes: [patch(VolumeSnapshotContent, content, { metadata: { resourceVersion }, spec })],
  }
}

function report(
  snapshot: VolumeSnapshot,
  content: VolumeSnapshotContent,
): VolumeSnapshotReconcilePlan {
  const {
    creationTime: nanos,
    restoreSize: bytes,
    readyToUse = false,
    error,
  } = content.status ?? {}
  const status = {
    boundVolumeSnapshotContentName: content.metadata.name,
    creationTime: nanos === undefined ? undefined : timeText(nanos / 1e6),
    restoreSize: bytes ? formatQuantity({ nano: BigInt(bytes) * NANO, form: 'binary' }) : undefined,
    readyToUse,
    error,
  }
  const before = snapshot.status
  const what = `Snapshot ${keyOf(snapshot.metadata)}`
  const events = [
    nanos !== undefined &&
      before?.creationTime === undefined &&
      normal('SnapshotCreated', `${what} was successfully created by the CSI driver.`),
    readyToUse && !before?.readyToUse && normal('SnapshotReady', `${what} is ready to use.`),
    error?.message !== undefined &&
      error.message !== before?.error?.message &&
      warning('SnapshotContentError', error.message),
  ]
  return { status, events: events.filter((event) => event !== false) }
}

function planDeletion(
  snapshot: VolumeSnapshot,
  content: VolumeSnapshotContent | undefined,
  { list }: ReconcileContext,
): VolumeSnapshotReconcilePlan {
  if (!hasFinalizer(snapshot, SNAPSHOT_PROTECTION)) return {}
  const unprotect = removeFinalizer(VolumeSnapshot, snapshot, SNAPSHOT_PROTECTION)
  if (content === undefined || !areBound(content, snapshot)) return { writes: [unprotect] }
  const { metadata, spec } = content
  if (metadata.annotations?.[RELEASED] === undefined) {
    const claims = list(PersistentVolumeClaim, snapshot.metadata.namespace)
    const user = claims.find((claim) => awaitsRestore(claim, snapshot))?.metadata.name
    if (user !== undefined && content.status?.readyToUse === true) {
      const message = `Snapshot is being used to restore the PVC ${user}`
      return { events: [warning('SnapshotDeletePending', message)] }
    }
    const annotations = { [RELEASED]: 'yes' }
    const release = patch(VolumeSnapshotContent, content, { metadata: { annotations } })
    return { writes: user === undefined ? [confirmUnused(snapshot), release] : [release] }
  }
  if (spec.deletionPolicy === 'Retain') return { writes: [unprotect] }
  // The snapshot stays until the data is gone, and shows what keeps it.
  if (isDeleting(content)) return report(snapshot, content)
  const preconditions = { resourceVersion: metadata.resourceVersion }
  return { writes: [remove(VolumeSnapshotContent, content, { preconditions })] }
}

/** The cache may not show a claim that was created a moment before the deletion. */
function confirmUnused(snapshot: VolumeSnapshot): Write {
  const { metadata } = snapshot
  return task(`confirm that no claim restores ${keyOf(metadata)}`, async (client) => {
    const { items } = await client.list(PersistentVolumeClaim, { namespace: metadata.namespace })
    if (items.some((claim) => awaitsRestore(claim, snapshot))) throw new Error('a claim does')
  })
}
