import { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import type { ObjectName } from '../../api/objects/resource.ts'
import { BOUND_BY_CONTROLLER, PROVISIONED_BY } from '../../api/objects/volumes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import type { ReconcilePlan } from '../../client/runner/controller.ts'
import { task, update, type Write } from '../../client/runner/writes.ts'

type PersistentVolumePhaseName = PersistentVolume['status']['phase']
type PvReconcilePlan = ReconcilePlan<never, never>

/** Keeps a volume's phase, and frees or releases it if its claim does not use it. */
export function planVolume(volume: PersistentVolume, view: InformerCacheReader): PvReconcilePlan {
  const { namespace, name = '', uid } = volume.spec.claimRef ?? {}
  if (uid === undefined) return { writes: phaseWrites(volume, 'Available') }
  const claim = view.get(PersistentVolumeClaim, { namespace, name })
  if (claim?.metadata.uid !== uid) {
    return isReleased(volume) ? reclaim(volume) : { writes: [release(volume, { namespace, name })] }
  }
  const { volumeName, volumeMode } = claim.spec
  if (volumeName === undefined && volumeMode !== volume.spec.volumeMode)
    return modeMismatch(volume, claim)
  // The claim's plan completes the binding.
  if (volumeName === undefined || volumeName === volume.metadata.name) return {}
  const isProvisioned = volume.metadata.annotations?.[PROVISIONED_BY] !== undefined
  if (isProvisioned && volume.spec.persistentVolumeReclaimPolicy === 'Delete') {
    return isReleased(volume) ? reclaim(volume) : { writes: phaseWrites(volume, 'Released') }
  }
  return { writes: [update(PersistentVolume, unbound(volume))] }
}

/** The write that moves a volume to a phase, unless it is there. */
export function phaseWrites(
  volume: PersistentVolume,
  phase: PersistentVolumePhaseName,
): readonly Write[] {
  if (volume.status.phase === phase) return []
  return [update(PersistentVolume, inPhase(volume, phase), { subresource: 'status' })]
}

function inPhase(
  volume: PersistentVolume,
  phase: PersistentVolumePhaseName,
  message?: string,
): PersistentVolume {
  return { ...volume, status: { ...volume.status, phase, message } }
}

function isReleased({ status }: PersistentVolume): boolean {
  return status.phase === 'Released' || status.phase === 'Failed'
}

/** Reads the claim afresh, because a provisioner may delete the data of a released volume. */
function release(volume: PersistentVolume, claim: ObjectName): Write {
  return task(`release persistentvolumes ${volume.metadata.name}`, async (client) => {
    const live =
      claim.namespace && claim.name ? await client.get(PersistentVolumeClaim, claim) : undefined
    if (live && live.metadata.uid === volume.spec.claimRef?.uid) throw new Error('its claim exists')
    await client.update(PersistentVolume, inPhase(volume, 'Released'), 'status')
  })
}

/** Only an external provisioner can delete storage, and nothing recycles it. */
function reclaim(volume: PersistentVolume): PvReconcilePlan {
  const { metadata, spec, status } = volume
  const policy = spec.persistentVolumeReclaimPolicy
  const isExternal = spec.csi !== undefined || metadata.annotations?.[PROVISIONED_BY] !== undefined
  if (status.phase === 'Failed' || policy === 'Retain' || (policy === 'Delete' && isExternal))
    return {}
  const message =
    policy === 'Recycle'
      ? 'No recycler plugin found for the volume!'
      : `error getting deleter volume plugin for volume "${metadata.name}": no deletable volume plugin matched`
  const notice = { ...warning(`VolumeFailed${policy}`, message), about: volume }
  const options = { subresource: 'status', onSuccess: () => notice }
  return { writes: [update(PersistentVolume, inPhase(volume, 'Failed', message), options)] }
}

/** A reference that a user wrote stays, without the uid. */
function unbound(volume: PersistentVolume): PersistentVolume {
  const { metadata, spec } = volume
  const { [BOUND_BY_CONTROLLER]: mark, ...annotations } = metadata.annotations ?? {}
  const claimRef = mark === undefined ? { ...spec.claimRef, uid: undefined } : undefined
  return { ...volume, metadata: { ...metadata, annotations }, spec: { ...spec, claimRef } }
}

function modeMismatch(volume: PersistentVolume, claim: PersistentVolumeClaim): PvReconcilePlan {
  const why = 'due to incompatible volumeMode'
  const toClaim = `Cannot bind PersistentVolume to requested PersistentVolumeClaim "${claim.metadata.name}" ${why}.`
  const toVolume = `Cannot bind PersistentVolume "${volume.metadata.name}" to requested PersistentVolumeClaim ${why}.`
  return {
    events: [
      { ...warning('VolumeMismatch', toClaim), about: volume },
      { ...warning('VolumeMismatch', toVolume), about: claim },
    ],
  }
}
