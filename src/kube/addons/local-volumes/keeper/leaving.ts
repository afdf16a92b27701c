// How a node gives up what it has. It reports each loss before it deletes, so that the control
// plane cannot turn to it meanwhile.
import { isSettled, reportOf, standbyOf } from '../../../api/objects/volume-placement.ts'
import { warning } from '../../../client/events.ts'
import type { Duty } from './duty.ts'

const LOOK_MS = 250
/** For this long a refusal stays in the placement, so that other nodes are asked first. */
const REFUSAL_MS = 60_000
const ASIDE_LOOK_MS = 30_000

/** Takes the files of an earlier epoch out of use, once the new holder has its own on disk. */
export async function retireFiles(duty: Duty): Promise<void> {
  const { files, guard, nodeName, tell } = duty.parts
  const { origin, replication } = duty.placement.spec
  const { has, version } = await duty.survey()
  const stamp = version?.epoch
  if (has !== 'files') return guard.dismiss()
  if (replication !== undefined) guard.set(0)
  while (!isSettled(duty.placement) || !(await files.isUnused())) await wait(duty)
  await duty.report({ has: undefined })
  const isLast = stamp !== undefined && stamp === origin?.epoch
  const displaced =
    isLast && origin.cause === 'move'
      ? await files.removeFiles()
      : await files.setAside(isLast ? origin.point : undefined)
  guard.dismiss()
  if (displaced === undefined) return
  const { path, seconds } = displaced
  const what = seconds === undefined ? 'files' : `${seconds} s of writes`
  const message = `${nodeName} has ${what} that the volume lacks, and keeps them in ${path}`
  tell(duty.placement.spec, warning('VolumeSetAside', message))
}

/** The duty of a node that is neither the holder nor the receiver. */
export async function leave(duty: Duty): Promise<void> {
  const { clock, files, nodeName } = duty.parts
  const { replication, epoch } = duty.placement.spec
  const { refusal } = reportOf(duty.placement, nodeName)
  const refusesUntil = clock.now() + REFUSAL_MS
  duty.note({ epoch, refusal })
  await retireFiles(duty)
  const { has } = await duty.survey()
  const isSpare = (): boolean =>
    has === undefined ||
    (replication ? standbyOf(duty.placement) !== undefined : isSettled(duty.placement))
  while (!isSpare()) {
    // No other node may be left to take a copy, and then this one must be asked again.
    if (clock.now() >= refusesUntil) duty.note({ refusal: undefined })
    await wait(duty)
  }
  await duty.report({ has: undefined })
  await files.removeCopy()
  if (refusal !== undefined) await duty.pause(Math.max(refusesUntil - clock.now(), 0))
  // The duty lasts as long as files are set aside, so `insist` would not clear an old problem.
  duty.note({ refusal: undefined, problem: undefined })
  while ((await duty.survey()).aside?.length) await duty.pause(ASIDE_LOOK_MS)
  await duty.resign()
}

/** The duty of each node when the volume is deleted. */
export async function erase(duty: Duty): Promise<void> {
  const { files, guard } = duty.parts
  while (!(await files.isUnused())) await wait(duty)
  await files.removeFiles()
  await files.removeAside()
  await files.removeCopy()
  guard.dismiss()
  await duty.resign()
}

function wait(duty: Duty): Promise<void> {
  // The last note may not have reached the API.
  duty.note({})
  return duty.pause(LOOK_MS)
}
