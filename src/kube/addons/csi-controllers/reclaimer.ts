import { PersistentVolume } from '../../api/generated/core.ts'
import { StorageClass, VolumeAttachment } from '../../api/generated/storage.ts'
import { nodeOfVolume, outlivesClaim } from '../../api/objects/local-volumes.ts'
import { isDeleting, keysOf } from '../../api/objects/resource.ts'
import { VolumePlacement } from '../../api/objects/volume-placement.ts'
import { classNameOf, PROVISIONED_BY } from '../../api/objects/volumes.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import { ATTACHMENTS_BY_VOLUME } from '../../client/cache/indexes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import { hasStatus, type KubeClient } from '../../client/kube-client.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { addFinalizer, hasFinalizer, removeFinalizer } from '../../client/runner/finalizers.ts'
import { secretData } from '../../csi-protocol/secrets.ts'
import { driverOn, SIMULATED_DRIVER } from './agent-calls.ts'
import { driverPlan } from './driver-task.ts'
import { driverWatches, isManaged, isOrphaned, requireNode } from './drivers.ts'
import { attachedFinalizer, DELETION_SECRET, RECLAIMING } from './marks.ts'

const FAILURE = { reason: 'VolumeFailedDelete', prefix: '' }

/** Deletes the storage of released volumes whose policy says so, and keeps their finalizers. */
export const reclaimer: Controller = defineController({
  name: 'csi-reclaimer',
  component: 'csi-provisioner',
  for: PersistentVolume,
  watches: [
    watch(VolumeAttachment, (now, before) =>
      !now && before ? ATTACHMENTS_BY_VOLUME.termsOf(before) : [],
    ),
    watch(StorageClass, (_now, _before, view) => keysOf(view.list(PersistentVolume))),
    ...driverWatches((view) => keysOf(view.list(PersistentVolume))),
  ],
  plan(volume, context) {
    const { metadata, spec } = volume
    const driver = spec.csi?.driver
    if (driver === undefined || !isManaged(context, driver)) return {}
    const isAttached = context.find(ATTACHMENTS_BY_VOLUME, metadata.name).length > 0
    if (isDeleting(volume) && !isAttached && hasFinalizer(volume, attachedFinalizer(driver))) {
      return { writes: [removeFinalizer(PersistentVolume, volume, attachedFinalizer(driver))] }
    }
    if (metadata.annotations?.[PROVISIONED_BY] !== driver) return {}
    // A volume that an administrator has freed of its claim is never released, and keeps its data.
    const isReclaimed = spec.persistentVolumeReclaimPolicy === 'Delete' && !!spec.claimRef?.uid
    if (!hasFinalizer(volume, RECLAIMING)) {
      const needsOne = isReclaimed && !isDeleting(volume)
      return needsOne ? { writes: [addFinalizer(PersistentVolume, volume, RECLAIMING)] } : {}
    }
    if (!isReclaimed) return { writes: [removeFinalizer(PersistentVolume, volume, RECLAIMING)] }
    if (volume.status.phase !== 'Released' || isAttached) return {}
    const storageClass = context.get(StorageClass, { name: classNameOf(volume) ?? '' })
    if (outlivesClaim(volume, storageClass)) return {}
    // Only on request, since the node may register again and then delete the files.
    if (isDeleting(volume) && isOrphaned(context, volume)) {
      const events = [
        warning(
          'VolumeAbandoned',
          'its node no longer exists, so its files on that node were not deleted',
        ),
      ]
      return { writes: [removeFinalizer(PersistentVolume, volume, RECLAIMING)], events }
    }
    return driverPlan(context, `delete the storage of ${metadata.name}`, FAILURE, (client) =>
      deleteVolume(client, context, volume),
    )
  },
})

async function deleteVolume(
  client: KubeClient,
  view: InformerCacheReader,
  volume: PersistentVolume,
): Promise<void> {
  const { metadata, spec } = volume
  const { uid, resourceVersion, annotations } = metadata
  const { driver = '', volumeHandle: volumeId } = spec.csi ?? {}
  // A simulated volume holds nothing, and its node may have made way for real ones.
  const csi = isSimulated(volume)
    ? SIMULATED_DRIVER
    : driverOn(client, driver, requireNode(view, volume))
  const secrets = await secretData(client, {
    name: annotations?.[`${DELETION_SECRET}-name`],
    namespace: annotations?.[`${DELETION_SECRET}-namespace`],
  })
  // The policy may have changed to `Retain` a moment ago. Any change is planned again.
  const live = await client.get(PersistentVolume, metadata)
  if (live?.metadata.resourceVersion !== resourceVersion) return
  if (nodeOfVolume(volume) !== undefined) await eraseCopies(client, volume)
  await csi.call('DeleteVolume', { volumeId, secrets })
  await client.delete(PersistentVolume, metadata, { preconditions: { uid } })
  // No resourceVersion: other controllers now remove their finalizers too.
  const changes = { metadata: { uid, '$deleteFromPrimitiveList/finalizers': [RECLAIMING] } }
  await client.patch(PersistentVolume, metadata, changes, { type: 'strategic-merge' })
}

/** A placement that merely vanishes erases nothing, since a copy may be all that is left. */
async function eraseCopies(client: KubeClient, { metadata }: PersistentVolume): Promise<void> {
  const changes = { spec: { isErased: true } }
  await client.patch(VolumePlacement, metadata, changes).catch((error: unknown) => {
    if (!hasStatus(error, 404)) throw error
  })
}
