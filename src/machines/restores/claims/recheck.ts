// A plan is as old as the time that its user took to read it, and the files took to be built. So a
// restore looks at its target again before it replaces anything.
import { reportOf } from '../../../kube/api/objects/volume-placement.ts'
import type { VolumeRestoreRequest } from '../../../kube/api/objects/local-volumes.ts'
import { PersistentVolume } from '../../../kube/api/generated/core.ts'
import { localVolumeOf } from '../../backups/volumes/cluster.ts'
import { readVolumes } from '../../volume-commands/move.ts'
import { descentOfPoint, pointText } from './points.ts'
import type { InPlaceRestorePlan } from './plan.ts'
import type { RestoreCommandDeps } from './session.ts'
import { surveyVolume, type VolumeRestorePointList } from './survey.ts'

/**
 * Rejects if the volume has become newer than the plan showed. Otherwise it resolves with a request
 * that the control plane carries out only while that stays so.
 */
export async function recheck(
  session: RestoreCommandDeps,
  plan: InPlaceRestorePlan,
): Promise<VolumeRestoreRequest> {
  const { volume, node, token, isPrimaryLost, point } = plan
  session.agents.forgetAbsences()
  const view = await readVolumes(session.client)
  const object = view.get(PersistentVolume, volume.object.metadata)
  const now = object && localVolumeOf(object)
  const isSame = now?.handle === volume.handle && now.claim === volume.claim
  const survey = isSame ? await surveyVolume(session, view, now) : undefined
  const change = survey ? changeSince(plan, survey) : 'the claim has lost that volume'
  if (survey === undefined || change !== undefined) throw changedError(plan, change ?? '')
  const { placement } = survey
  const serial = placement && (reportOf(placement, placement.spec.holder).serial ?? 0)
  const descent = descentOfPoint(point, session.clock.wallTime())
  return { node, token, isPrimaryLost, epoch: placement?.spec.epoch, serial, descent }
}

/** The error for a target that has changed in this way. */
export function changedError({ volume }: InPlaceRestorePlan, change: string): Error {
  const label = volume.claim || volume.object.metadata.name
  return new Error(
    `${label} was not restored, and keeps its files: ${change} since the plan was made; ` +
      'run the command again to see the present plan',
  )
}

/** What the user was not shown. Pods that write to the files of the plan change nothing in it. */
function changeSince(
  plan: InPlaceRestorePlan,
  { points, unasked, placement }: VolumeRestorePointList,
): string | undefined {
  const { volume, epoch, hasFiles, isPrimaryLost, point } = plan
  const primary = placement?.spec.holder ?? volume.node
  if (primary !== volume.node) return `its volume has moved to ${primary}`
  if (epoch !== undefined && placement?.spec.epoch !== epoch) return 'its files have been replaced'
  if (hasFiles) return undefined
  const isLost = unasked.some(({ node, state }) => node === primary && state === 'lost')
  if (isPrimaryLost && !isLost) return `its node ${primary} has come back`
  if (points.some(({ kind }) => kind === 'live')) return `its files on ${primary} have come back`
  const unseen = points.find(({ id, kind }) => {
    return kind === 'replica' && id !== point.id && !plan.replicaIds.includes(id)
  })
  return unseen && `${pointText(unseen)} has appeared`
}
