import { Namespace, Node, PersistentVolume } from '../../../api/generated/core.ts'
import { PersistentVolumeClaim } from '../../../api/generated/core.ts'
import { StorageClass } from '../../../api/generated/storage.ts'
import { isTrue } from '../../../api/objects/conditions.ts'
import {
  isDiscarded,
  isReplicated,
  nodeOfVolume,
  outlivesClaim,
  VOLUME_MARKS,
} from '../../../api/objects/local-volumes.ts'
import { isDeleting, keysOf } from '../../../api/objects/resource.ts'
import { isRestoredBetween } from '../../../api/objects/volume-phase.ts'
import { reportOf, VolumePlacement } from '../../../api/objects/volume-placement.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { warning } from '../../../client/event-recorder.ts'
import { collectionPath, hasStatus, selectionByName } from '../../../client/kube-client.ts'
import type { KubeClient } from '../../../client/kube-client.ts'
import { defineController, watch, type Controller } from '../../../client/runner/controller.ts'
import { task, update } from '../../../client/runner/writes.ts'
import { classOf } from './users.ts'

/** Nothing announces a compaction. */
const LOOK_MS = 60_000

/** A restore compacts the history, and the claim may have come back after the backup. */
export const KEPT_AFTER_RESTORE = 'the store was restored, and the files may be newer'

/**
 * Keeps the volume of a deleted claim while a rewind could bring that claim back. It ends the wait
 * by deleting the PersistentVolume, so that no claim can bind files which are being erased.
 */
export const retention: Controller = defineController({
  name: 'volume-retention',
  for: PersistentVolume,
  watches: [
    watch(PersistentVolumeClaim, (now) => [now?.spec.volumeName ?? []].flat()),
    watch(VolumePlacement, (now) => (now ? [now.metadata.name] : [])),
    watch(Node, (now, before, view) => (isShort(now) && !isShort(before) ? discarded(view) : [])),
    watch(StorageClass, (_now, _before, view) => discarded(view)),
    watch(Namespace),
  ],
  plan(volume, context) {
    const { metadata, spec } = volume
    const { name } = metadata
    const node = nodeOfVolume(volume)
    if (node === undefined || !isDiscarded(volume) || isDeleting(volume)) return {}
    if (!outlivesClaim(volume, classOf(context, volume))) return {}
    const uid = restoredClaim(context, volume)?.metadata.uid
    if (uid !== undefined) {
      const claimRef = { ...spec.claimRef, uid, resourceVersion: undefined }
      const { [VOLUME_MARKS.kept]: _, ...annotations } = metadata.annotations ?? {}
      const rebound = {
        ...volume,
        metadata: { ...metadata, annotations },
        spec: { ...spec, claimRef },
      }
      return uid === spec.claimRef?.uid ? {} : { writes: [update(PersistentVolume, rebound)] }
    }
    if (metadata.annotations?.[VOLUME_MARKS.kept] !== undefined) return {}
    const placement = context.get(VolumePlacement, { name })
    const isPoolShort = placement !== undefined && reportOf(placement, node).isShort
    if (isReplicated(volume) ? isPoolShort : isShort(context.get(Node, { name: node }))) {
      const erase = task(`delete ${name} early`, async (client, report) => {
        if (!(await deleteUnlessRestored(client, volume, placement))) return
        report(
          warning(
            'VolumeErased',
            'The node is short of disk space, ' +
              'so the files of this released volume were deleted early',
          ),
        )
      })
      return { writes: [erase] }
    }
    const expire = task(`expire ${name}`, async (client) => {
      if (!(await isInHistory(client, volume)))
        await deleteUnlessRestored(client, volume, placement)
    })
    return { writes: [expire], wakeAt: context.now + LOOK_MS }
  },
})

/**
 * A claim of the old name that asks for this volume. A later namespace of that name may have other
 * users, so it gets the volume only from a user that may change the PersistentVolume.
 */
function restoredClaim(
  view: InformerCacheReader,
  volume: PersistentVolume,
): PersistentVolumeClaim | undefined {
  const { metadata, spec, status } = volume
  const { namespace = '', name = '', uid } = spec.claimRef ?? {}
  const claim = view.get(PersistentVolumeClaim, { namespace, name })
  if (claim?.spec.volumeName !== metadata.name || isDeleting(claim)) return undefined
  const began = view.get(Namespace, { name: namespace })?.metadata.creationTimestamp
  const wasThere = Date.parse(began ?? '') < Date.parse(status.lastPhaseTransitionTime ?? '')
  return wasThere || claim.metadata.uid === uid ? claim : undefined
}

/** The volume was last written after its claim went. No clock takes part, so none can be wrong. */
async function isInHistory({ api }: KubeClient, { metadata }: PersistentVolume): Promise<boolean> {
  const query = { resourceVersion: metadata.resourceVersion, resourceVersionMatch: 'Exact' }
  try {
    await api.call('GET', collectionPath(PersistentVolume, selectionByName(metadata), query))
    return true
  } catch (error) {
    if (hasStatus(error, 410)) return false
    throw error
  }
}

/** Resolves with whether it has deleted the volume. One from before a restore is marked instead. */
async function deleteUnlessRestored(
  client: KubeClient,
  { metadata }: PersistentVolume,
  placement: VolumePlacement | undefined,
): Promise<boolean> {
  const { resourceVersion } = metadata
  const now = await client.list(PersistentVolume, selectionByName(metadata))
  const isRestored = isRestoredBetween(
    placement,
    Number(resourceVersion),
    Number(now.resourceVersion),
  )
  if (isRestored) {
    const annotations = { [VOLUME_MARKS.kept]: KEPT_AFTER_RESTORE }
    await client.patch(PersistentVolume, metadata, { metadata: { annotations } })
  } else await client.delete(PersistentVolume, metadata, { preconditions: { resourceVersion } })
  return !isRestored
}

function isShort(node: Node | undefined): boolean {
  return isTrue(node?.status.conditions, 'DiskPressure')
}

function discarded(view: InformerCacheReader): readonly string[] {
  return keysOf(view.list(PersistentVolume).filter(isDiscarded))
}
