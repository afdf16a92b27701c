import { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { keyOf } from '../../api/objects/resource.ts'
import {
  annotated,
  BIND_COMPLETED,
  BOUND_BY_CONTROLLER,
  mismatchOf,
  refersTo,
  reservedFor,
  volumesFor,
} from '../../api/objects/volumes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import type { PlanFor } from '../../client/runner/controller.ts'
import { update } from '../../client/runner/writes.ts'
import { VOLUMES_BY_CLAIM } from './indexes.ts'
import { planWithoutVolume, waitsForConsumer } from './provisioning.ts'
import { phaseWrites } from './volume-plan.ts'

type PvcReconcilePlan = PlanFor<PersistentVolumeClaim>

const DATA_LOST = 'Data on the volume is lost!'

/** The next step of a claim towards its volume. */
export function planClaim(
  claim: PersistentVolumeClaim,
  view: InformerCacheReader,
): PvcReconcilePlan {
  const { volumeName } = claim.spec
  const named =
    volumeName === undefined ? undefined : view.get(PersistentVolume, { name: volumeName })
  if (claim.metadata.annotations?.[BIND_COMPLETED] !== undefined) return planBound(claim, named)
  if (volumeName !== undefined) return named === undefined ? {} : planRequested(claim, named)
  const reserved = view.find(VOLUMES_BY_CLAIM, keyOf(claim.metadata))
  // The scheduler chooses for a claim that waits for its consumer.
  const free = waitsForConsumer(claim, view) ? [] : view.find(VOLUMES_BY_CLAIM, '')
  const [best] = volumesFor(claim, [...reserved, ...free])
  return best === undefined ? planWithoutVolume(claim, view) : bind(claim, best)
}

/** For a claim whose user has named the volume. */
function planRequested(claim: PersistentVolumeClaim, volume: PersistentVolume): PvcReconcilePlan {
  const { name } = volume.metadata
  if (refersTo(volume, claim)) return bind(claim, volume)
  if (volume.spec.claimRef !== undefined) {
    return {
      events: [warning('FailedBinding', `volume "${name}" already bound to a different claim.`)],
    }
  }
  const mismatch = mismatchOf(volume, claim)
  if (mismatch === undefined) return bind(claim, volume)
  return {
    events: [warning('VolumeMismatch', `Cannot bind to requested volume "${name}": ${mismatch}`)],
  }
}

function planBound(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
): PvcReconcilePlan {
  if (volume === undefined) {
    const what = claim.spec.volumeName === undefined ? 'reference to' : 'its'
    return lose(claim, 'ClaimLost', `Bound claim has lost ${what} PersistentVolume. ${DATA_LOST}`)
  }
  if (volume.spec.claimRef === undefined || refersTo(volume, claim)) return bind(claim, volume)
  const message = 'Two claims are bound to the same volume, this one is bound incorrectly'
  return lose(claim, 'ClaimMisbound', message)
}

function lose(
  { status }: PersistentVolumeClaim,
  reason: string,
  message: string,
): PvcReconcilePlan {
  if (status.phase === 'Lost') return {}
  return {
    status: { ...status, phase: 'Lost', accessModes: undefined, capacity: undefined },
    events: [warning(reason, message)],
  }
}

/** Each step wakes the claim for the next. The claim says `Bound` only when all else does. */
function bind(claim: PersistentVolumeClaim, volume: PersistentVolume): PvcReconcilePlan {
  const reserved = reservedFor(volume, claim)
  if (reserved !== volume) return { writes: [update(PersistentVolume, reserved)] }
  const { metadata, spec, status } = claim
  const writes = [...phaseWrites(volume, 'Bound')]
  if (metadata.annotations?.[BIND_COMPLETED] === undefined) {
    const chosen = spec.volumeName === undefined ? { [BOUND_BY_CONTROLLER]: 'yes' } : undefined
    const marked = annotated(claim, { ...chosen, [BIND_COMPLETED]: 'yes' })
    const volumeName = volume.metadata.name
    writes.push(update(PersistentVolumeClaim, { ...marked, spec: { ...spec, volumeName } }))
  }
  if (writes.length > 0) return { writes }
  const { accessModes, capacity, volumeAttributesClassName } = volume.spec
  // Once the claim is bound, its capacity and attributes belong to the resizer.
  const initial = { capacity, currentVolumeAttributesClassName: volumeAttributesClassName }
  return {
    status: { ...status, ...(status.phase !== 'Bound' && initial), phase: 'Bound', accessModes },
  }
}
