// The phases in which a node gives up what it has. It reports each loss before it deletes, so that
// the control plane cannot turn to it meanwhile.
import { isSettled, reportOf, standbyOf } from '../../../api/objects/volume-placement.ts'
import type { VolumeNodeReport } from '../../../api/objects/volume-placement.ts'
import { warning } from '../../../client/event-recorder.ts'
import type { VolumeDiskState, DisplacedVolumeFiles } from '../engines/volume-files.ts'
import { newReplica } from './replica.ts'
import type {
  VolumeLeavingPhase,
  VolumeNodeState,
  VolumeRetiringPhase,
  VolumeNodeStep,
} from './state.ts'
import { IDLE_SURVEY_MS, dismissFence, isAhead, isDue, isPaused, isUnused } from './tasks.ts'
import { mayChangeDisk, setFence, start, startPeriodic } from './tasks.ts'

/** For this long a refusal stays in the placement, so that other nodes are asked first. */
const REFUSAL_MS = 60_000

/** Takes the files of an earlier epoch out of use, once the new primary has its own on disk. */
export function stepRetiring(
  step: VolumeNodeStep,
  retiring: VolumeRetiringPhase,
  disk: VolumeDiskState,
): void {
  const { node } = step
  const { epoch, origin, replication, receiver } = node.placement.spec
  if (disk.has !== 'files') {
    dismissFence(step)
    node.phase = receiver === node.name ? newReplica(step) : newLeaving(step)
    node.surveyAt = 0
    return
  }
  if (replication !== undefined && !isAhead(node)) setFence(step, 0)
  if (!mayChangeDisk(node)) return
  retiring.isGivingUp ||= isSettled(node.placement) && isUnused(step, epoch)
  if (!retiring.isGivingUp || !hasGivenUp(node)) return
  const isLast = origin !== undefined && disk.version?.epoch === origin.epoch
  // Only its own seal proves that the new primary has all writes, whatever a record says.
  const hasSealed = reportOf(node.placement, node.name).sealed === epoch
  if (isLast && hasSealed && origin.cause === 'move') start(step, { type: 'removeFiles' })
  else start(step, { type: 'setAside', point: isLast ? origin.point : undefined })
}

/**
 * `displaced` is undefined if the files have been deleted, because the new primary had them all.
 */
export function onSetAside(
  { node, actions }: VolumeNodeStep,
  displaced: DisplacedVolumeFiles | undefined,
): void {
  if (displaced === undefined) {
    node.intact = node.placement.spec.origin?.epoch
    return
  }
  const { path, seconds } = displaced
  const what = seconds === undefined ? 'files' : `${seconds} s of writes`
  const message = `${node.name} has ${what} that the volume lacks, and keeps them in ${path}`
  actions.push({ type: 'tell', event: warning('VolumeSetAside', message) })
}

export function stepLeaving(
  step: VolumeNodeStep,
  leaving: VolumeLeavingPhase,
  disk: VolumeDiskState,
): void {
  const { node } = step
  const { placement } = node
  if (!mayChangeDisk(node)) return
  if (!leaving.isClean) {
    const isSpare = placement.spec.replication ? !!standbyOf(placement) : isSettled(placement)
    leaving.isGivingUp ||= disk.has === undefined || isSpare
    if (leaving.isGivingUp && hasGivenUp(node)) start(step, { type: 'removeCopy' })
  } else if (disk.aside?.length) startPeriodic(step, IDLE_SURVEY_MS)
  else if (isDue(step, leaving.refusal?.until ?? 0) && !isPaused(node)) {
    node.phase = { name: 'resigning' }
  }
}

export function leavingReport(
  step: VolumeNodeStep,
  { refusal }: VolumeLeavingPhase,
): VolumeNodeReport {
  // No other node may be left to take a copy, and then this one must be asked again.
  const isRefusing = refusal !== undefined && !isDue(step, refusal.until)
  return { epoch: step.node.placement.spec.epoch, refusal: isRefusing ? refusal.text : undefined }
}

export function stepErasing(step: VolumeNodeStep): void {
  if (isUnused(step, step.node.placement.spec.epoch)) start(step, { type: 'erase' })
}

function newLeaving({ node, now }: VolumeNodeStep): VolumeLeavingPhase {
  const { refusal: text } = reportOf(node.placement, node.name)
  const refusal = text === undefined ? undefined : { text, until: now + REFUSAL_MS }
  return { name: 'leaving', refusal, isGivingUp: false, isClean: false }
}

/** Whether the API says, and will go on saying, that this node has nothing. */
function hasGivenUp({ writer, placement, name }: VolumeNodeState): boolean {
  return writer.isSure && reportOf(placement, name).has === undefined
}
