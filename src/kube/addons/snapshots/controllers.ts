import { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { isDeleting, keyOf, keysOf } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'
import { driverWatches } from '../csi-controllers/drivers.ts'
import { SOURCE_PROTECTION, sourceSnapshotName } from './binding.ts'
import { planContent } from './content-plan.ts'
import { VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent } from './resources.ts'
import { planSnapshot } from './snapshot-plan.ts'

/** The snapshots that are not ready, all under the empty term, and under their claim's key. */
const PENDING: InformerIndex<VolumeSnapshot> = {
  resource: VolumeSnapshot,
  termsOf: (snapshot) => (snapshot.status?.readyToUse === true ? [] : ['', ...claimKeys(snapshot)]),
}

/** Binds each VolumeSnapshot to a content, and reports that content's state. */
const snapshotController = defineController({
  name: 'snapshot-controller',
  for: VolumeSnapshot,
  watches: [
    watch(VolumeSnapshotContent, (now, before, view) => {
      const { namespace, name = '' } = (now ?? before)?.spec.volumeSnapshotRef ?? {}
      return [keyOf({ namespace, name }), ...(now && before ? [] : pendingKeys(view, ''))]
    }),
    watch(PersistentVolumeClaim, (now, before, view) => {
      const claim = now ?? before
      if (claim === undefined) return []
      const name = sourceSnapshotName(claim)
      const source = name === undefined ? [] : [keyOf({ ...claim.metadata, name })]
      return [...source, ...pendingKeys(view, keyOf(claim.metadata))]
    }),
    watch(PersistentVolume, (_now, _before, view) => pendingKeys(view, '')),
    watch(VolumeSnapshotClass, (_now, _before, view) => pendingKeys(view, '')),
    ...driverWatches((view) => pendingKeys(view, '')),
  ],
  plan: planSnapshot,
})

/** Takes and deletes the snapshots of the drivers that have no sidecar for that. */
const contentController = defineController({
  name: 'snapshot-content-controller',
  for: VolumeSnapshotContent,
  // A failure is retried with back-off, which its own report must not cut short.
  wakesOn: (now, before) => before === undefined || !isSame(inputsOf(now), inputsOf(before)),
  watches: [
    watch(VolumeSnapshot, (now, before) => {
      const name = before?.status?.boundVolumeSnapshotContentName
      return now === undefined && name !== undefined ? [name] : []
    }),
    watch(VolumeSnapshotClass, (_now, _before, view) => unsettledContents(view)),
    ...driverWatches(unsettledContents),
  ],
  plan: planContent,
})

/** Keeps a claim, and so its volume, while a snapshot of it is being taken. */
const sourceProtection = defineController({
  name: 'snapshot-source-protection-controller',
  for: PersistentVolumeClaim,
  watches: [watch(VolumeSnapshot, (now, before) => [...claimKeys(now), ...claimKeys(before)])],
  plan(claim, { find }) {
    const isNeeded = find(PENDING, keyOf(claim.metadata)).some((snapshot) => {
      return needsSource(snapshot) && !isDeleting(snapshot)
    })
    if (isNeeded === hasFinalizer(claim, SOURCE_PROTECTION)) return {}
    if (isNeeded && isDeleting(claim)) return {}
    const change = isNeeded ? addFinalizer : removeFinalizer
    return { writes: [change(PersistentVolumeClaim, claim, SOURCE_PROTECTION)] }
  },
})

/** The controllers of the add-on `snapshots`. */
export const SNAPSHOT_CONTROLLERS: readonly Controller[] = [
  snapshotController,
  contentController,
  sourceProtection,
]

/**
 * A request that is refused, as for a wrong class, must not hold its claim, nor one that is lost.
 */
function needsSource({ status }: VolumeSnapshot): boolean {
  if (status?.creationTime !== undefined && status.error !== undefined) return false
  return status?.boundVolumeSnapshotContentName !== undefined || status?.error === undefined
}

function claimKeys(snapshot: VolumeSnapshot | undefined): readonly string[] {
  const name = snapshot?.spec.source.persistentVolumeClaimName
  return name === undefined ? [] : [keyOf({ namespace: snapshot?.metadata.namespace, name })]
}

function pendingKeys(view: InformerCacheReader, term: string): readonly string[] {
  return keysOf(view.find(PENDING, term))
}

function unsettledContents(view: InformerCacheReader): readonly string[] {
  return view
    .list(VolumeSnapshotContent)
    .filter((content) => content.status?.readyToUse !== true || isDeleting(content))
    .map(({ metadata }) => metadata.name)
}

function inputsOf({ metadata, spec, status }: VolumeSnapshotContent): unknown {
  const { uid, labels, annotations, finalizers, deletionTimestamp } = metadata
  const handle = status?.snapshotHandle
  return { uid, labels, annotations, finalizers, deletionTimestamp, spec, handle }
}
