// After a restore of the store, the spec catches up with what the nodes have recorded. Each epoch
// began with the knowledge of the primary or the replica before it, so their records lead from the
// restored epoch to the newest one. Pure.
import { isCount, parseBinding, parseDescent } from '../../../api/objects/lineage/descent.ts'
import type { NodeOrphanVolumeRecord } from '../../../api/objects/lineage/unlisted.ts'
import { recallOf } from '../../../api/objects/volume-phase.ts'
import { assignmentOf, isSettled, lineageOf } from '../../../api/objects/volume-placement.ts'
import { reportOf, type VolumeAssignment } from '../../../api/objects/volume-placement.ts'
import type { VolumePlacementSpec, VolumePlacement } from '../../../api/objects/volume-placement.ts'
import {
  compareLineages,
  isEpoch,
  LIVE,
  newestOf,
  succeeding,
} from '../../../api/objects/volume-version.ts'
import type { VolumeVersion } from '../../../api/objects/volume-version.ts'
import { nodesToSearch, successorOf } from './later-volume.ts'
import type { VolumePlacementContext } from './situation-type.ts'

interface NodeRecordedVolumeAssignment {
  readonly node: string
  readonly assignment: VolumeAssignment
  readonly version: VolumeVersion
}

/** The nodes that may have newer files than the spec says, and have not reported yet. */
export function awaitedNodes(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): readonly string[] {
  return [
    ...new Set([...nodesToRecall(placement, situation), ...nodesToSearch(placement, situation)]),
  ]
}

/** The later volume of the claim with which the recovery shall go on, once that is certain. */
export function dueSuccessor(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): NodeOrphanVolumeRecord | undefined {
  const successor = successorOf(placement, situation)
  const isOpen = (): boolean =>
    [...silentOwnNodes(placement, situation), ...nodesToSearch(placement, situation)].length > 0
  return successor && !isOpen() ? successor : undefined
}

/** The primary and the replica, as far as they may still say what they have recorded. */
function silentOwnNodes(
  placement: VolumePlacement,
  { nodes, chosen }: VolumePlacementContext,
): readonly string[] {
  const { holder, receiver } = placement.spec
  return [holder, ...(receiver === undefined ? [] : [receiver])].filter((name) => {
    const node = nodes.get(name)
    // The primary may have joined after the backup, and then has no Node yet. One that has a report
    // had a Node, and was removed.
    const mayJoin = name === holder && !chosen && reportOf(placement, name).serial === undefined
    const mayAnswer = node ? node.canRecall && node.state !== 'off' : mayJoin
    return mayAnswer && recallOf(placement, name) === undefined
  })
}

/** The nodes that may know of a later epoch than the spec's. */
function nodesToRecall(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): readonly string[] {
  const { holder } = placement.spec
  const { chosen } = situation
  const recall = recallOf(placement, holder)
  const { has, version } = reportOf(placement, holder)
  // A user has restored the files onto a new disk.
  if (recall && !recall.assignment && has === 'files' && version === undefined) return []
  const awaited = silentOwnNodes(placement, situation)
  // If both are off and no other node has spoken, the files may be on a node that is still away.
  const isSilence = !recall && !chosen && trustedRecalls(placement, situation).length === 0
  return awaited.length === 0 && isSilence ? [holder] : awaited
}

/** The spec with all that its nodes have recorded since the backup of the store. */
export function recalledSpec(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): VolumePlacementSpec {
  const spec = withRecalledAssignment(placement, situation)
  const recalls = [spec.holder, spec.receiver].flatMap((node) => recallOf(placement, node) ?? [])
  // A volume never shrinks, and its pool would refuse writes under the smaller size.
  const sizes = recalls.map(({ capacityBytes }) => capacityBytes).filter(isCount)
  const starts = recalls.flatMap(({ binding }) => parseBinding(binding)?.since ?? [])
  return {
    ...spec,
    capacityBytes: Math.max(spec.capacityBytes, ...sizes),
    binding: spec.binding && { ...spec.binding, since: Math.max(spec.binding.since, ...starts) },
    // A record that Keelson 0.5 wrote has no descent.
    descent: spec.descent ?? placement.spec.descent,
  }
}

/** The spec with the newest assignment that a node has recorded. */
function withRecalledAssignment(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): VolumePlacementSpec {
  const { spec } = placement
  const recalls = trustedRecalls(placement, situation)
  const newest = newestOf(recalls)
  const orderOf = ({ version }: NodeRecordedVolumeAssignment) =>
    compareLineages(version, lineageOf(spec))
  const isPrimary = ({ node, assignment }: NodeRecordedVolumeAssignment) =>
    node === assignment.holder
  const pick = (some: typeof newest) => (some.find(isPrimary) ?? some[0])?.assignment
  const later = pick(newest.filter((one) => orderOf(one) === 'newer'))
  if (later !== undefined) return { ...spec, ...later }
  // Only the primary knows for sure which replica may have taken over from it.
  const own = recalls.find((one) => orderOf(one) === 'same' && isPrimary(one))?.assignment
  if (own !== undefined) return { ...spec, ...own }
  // Without the primary's word, a replica that was replaced leads to the next one.
  const { receiver } =
    recalls.find((one) => orderOf(one) === 'same' && one.node === spec.receiver)?.assignment ?? {}
  if (receiver !== undefined && recallOf(placement, receiver) === undefined)
    return { ...spec, receiver }
  // The restored store has begun an epoch on old reports. It is undone if no node has recorded it.
  const isUnopened =
    !isSettled(placement) && recallOf(placement, spec.holder)?.assignment !== undefined
  const isKnown = allRecalls(placement).some((one) => ['same', 'newer'].includes(orderOf(one)))
  return isUnopened && !isKnown ? { ...spec, ...pick(newest) } : spec
}

/** The spec's past, and the epochs that it overrules. Their nodes would recall them for ever. */
export function pastAfterRecovery(
  placement: VolumePlacement,
  spec: VolumePlacementSpec,
): readonly string[] {
  const lineage = lineageOf(spec)
  const later = allRecalls(placement)
    .map(({ assignment }) => lineageOf(assignment))
    .filter((one) => compareLineages(one, lineage) === 'newer')
  return succeeding(spec.epoch, lineage, ...later).past
}

/** Another node counts only if the primary or the replica is gone, since they would know too. */
function trustedRecalls(
  placement: VolumePlacement,
  { nodes }: VolumePlacementContext,
): readonly NodeRecordedVolumeAssignment[] {
  const { holder, receiver = holder } = placement.spec
  const isGone = (name: string): boolean => {
    const recall = recallOf(placement, name)
    return recall ? !recall.assignment : nodes.get(name)?.state !== 'ready'
  }
  const countsAll = isGone(holder) || isGone(receiver)
  return allRecalls(placement).filter(
    ({ node }) => countsAll || node === holder || node === receiver,
  )
}

function allRecalls(placement: VolumePlacement): readonly NodeRecordedVolumeAssignment[] {
  return Object.keys(placement.status?.nodes ?? {}).flatMap((node) => {
    const { assignment } = recallOf(placement, node) ?? {}
    if (!isAssignment(assignment)) return []
    const version = { ...lineageOf(assignment), position: LIVE }
    const descent = parseDescent(assignment.descent)
    return [{ node, assignment: { ...assignmentOf(assignment), descent }, version }]
  })
}

/** Nodes write their reports, and nothing has checked them. */
function isAssignment(value: VolumeAssignment | undefined): value is VolumeAssignment {
  const { holder, receiver, epoch, past = [], origin, losses = [] } = value ?? {}
  const { nodes = [] } = origin ?? {}
  if (![past, losses, nodes].every(Array.isArray) || holder === receiver) return false
  const epochs = [epoch, ...past, origin?.epoch ?? epoch, ...losses.map((one) => one?.epoch)]
  const names = [holder, receiver ?? '', ...nodes, ...losses.map((one) => one?.node)]
  return epochs.every(isEpoch) && names.every((one) => typeof one === 'string')
}
