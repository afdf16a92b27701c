import { errorText } from '../../../base/index.ts'
import { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { isDeleting, keyOf, type Draft } from '../../api/objects/resource.ts'
import { isSimulated, SIMULATED_LABEL } from '../../api/objects/simulated.ts'
import { defaultClassName, refersTo } from '../../api/objects/volumes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { normal } from '../../client/event-recorder.ts'
import type { ReconcileContext } from '../../client/runner/controller.ts'
import { hasFinalizer } from '../../client/runner/finalizers.ts'
import { create, patch } from '../../client/runner/writes.ts'
import { isNodeLocal, nodeForVolume } from '../csi-controllers/drivers.ts'
import { secretReference } from '../csi-controllers/secrets.ts'
import {
  CONTENT_PROTECTION,
  contentNameOf,
  MANAGED_BY,
  SECRET_NAME,
  SECRET_NAMESPACE,
  SOURCE_PROTECTION,
} from './binding.ts'
import { refusal, type VolumeSnapshotReconcilePlan } from './refusal.ts'
import {
  DEFAULT_SNAPSHOT_CLASS,
  VolumeSnapshot,
  VolumeSnapshotClass,
  VolumeSnapshotContent,
} from './resources.ts'

/** What a snapshot is taken of. */
interface SnapshotSourceVolume {
  readonly claim: PersistentVolumeClaim
  readonly volume: PersistentVolume
  readonly driver: string
}

/** For a snapshot of a claim that has no content yet. */
export function planNewContent(
  snapshot: VolumeSnapshot,
  context: ReconcileContext,
): VolumeSnapshotReconcilePlan {
  const refuse = (
    message: string,
    reason = 'SnapshotContentCreationFailed',
  ): VolumeSnapshotReconcilePlan => refusal(snapshot, context.now, reason, message)
  const source = sourceOf(snapshot, context)
  if (typeof source === 'string') return refuse(source)
  const snapshotClass = classOf(snapshot, source.driver, context)
  if (typeof snapshotClass === 'string') return refuse(snapshotClass, 'GetSnapshotClassFailed')
  if (snapshot.spec.volumeSnapshotClassName === undefined) {
    const metadata = { resourceVersion: snapshot.metadata.resourceVersion }
    const spec = { volumeSnapshotClassName: snapshotClass.metadata.name }
    return { writes: [patch(VolumeSnapshot, snapshot, { metadata, spec })] }
  }
  let content: Draft<VolumeSnapshotContent>
  try {
    content = contentFor(snapshot, source, snapshotClass, context)
  } catch (error) {
    return refuse(errorText(error))
  }
  // The claim is protected only for a snapshot without an error.
  const status = { readyToUse: false }
  if (!hasFinalizer(source.claim, SOURCE_PROTECTION)) return { status }
  const text = `Waiting for a snapshot ${keyOf(snapshot.metadata)} to be created by the CSI driver.`
  const onSuccess = () => normal('CreatingSnapshot', text)
  return { writes: [create(VolumeSnapshotContent, content, { onSuccess })], status }
}

function sourceOf(
  { metadata, spec }: VolumeSnapshot,
  view: InformerCacheReader,
): SnapshotSourceVolume | string {
  const name = spec.source.persistentVolumeClaimName ?? ''
  const what = `the PVC "${name}"`
  const claim = view.get(PersistentVolumeClaim, { namespace: metadata.namespace, name })
  if (claim === undefined) return `${what} does not exist`
  if (isDeleting(claim) && !hasFinalizer(claim, SOURCE_PROTECTION))
    return `${what} is being deleted`
  const volume = view.get(PersistentVolume, { name: claim.spec.volumeName ?? '' })
  if (claim.status.phase !== 'Bound' || volume === undefined || !refersTo(volume, claim)) {
    return `${what} is not yet bound to a PV`
  }
  const driver = volume.spec.csi?.driver
  return driver === undefined ? `${what} is not bound to a CSI volume` : { claim, volume, driver }
}

function classOf(
  { spec }: VolumeSnapshot,
  driver: string,
  view: InformerCacheReader,
): VolumeSnapshotClass | string {
  const own = view.list(VolumeSnapshotClass).filter((one) => one.driver === driver)
  const name = spec.volumeSnapshotClassName ?? defaultClassName(own, [DEFAULT_SNAPSHOT_CLASS])
  if (name === undefined) return `there is no default VolumeSnapshotClass for the driver ${driver}`
  const found = view.get(VolumeSnapshotClass, { name })
  if (found === undefined) return `the VolumeSnapshotClass "${name}" does not exist`
  if (found.driver === driver) return found
  return `the VolumeSnapshotClass "${name}" is for the driver ${found.driver}, not for ${driver}`
}

/** Throws if the class names its Secret wrongly, or if the volume's node is unknown. */
function contentFor(
  snapshot: VolumeSnapshot,
  { volume, driver }: SnapshotSourceVolume,
  { metadata: { name: volumeSnapshotClassName }, deletionPolicy, parameters }: VolumeSnapshotClass,
  view: InformerCacheReader,
): Draft<VolumeSnapshotContent> {
  const { apiVersion, kind } = VolumeSnapshot
  const { namespace, name, uid } = snapshot.metadata
  const contentName = contentNameOf(snapshot)
  const secret = secretReference(parameters, 'snapshotter', {
    'volumesnapshotcontent.name': contentName,
    'volumesnapshot.namespace': namespace,
    'volumesnapshot.name': name,
  })
  return {
    metadata: {
      name: contentName,
      labels: {
        ...(isNodeLocal(view, driver) && { [MANAGED_BY]: nodeNameOf(volume, view) }),
        ...(isSimulated(volume) && { [SIMULATED_LABEL]: 'true' }),
      },
      annotations: secret && { [SECRET_NAME]: secret.name, [SECRET_NAMESPACE]: secret.namespace },
      finalizers: [CONTENT_PROTECTION],
    },
    spec: {
      driver,
      deletionPolicy,
      volumeSnapshotClassName,
      source: { volumeHandle: volume.spec.csi?.volumeHandle },
      sourceVolumeMode: volume.spec.volumeMode,
      volumeSnapshotRef: { apiVersion, kind, namespace, name, uid },
    },
  }
}

function nodeNameOf(volume: PersistentVolume, view: InformerCacheReader): string {
  const node = nodeForVolume(view, volume)
  if (node !== undefined) return node.metadata.name
  throw new Error(`no node that runs the driver has the PV "${volume.metadata.name}"`)
}
