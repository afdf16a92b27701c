// Every decision that changes which node has a volume, by the phase of its placement. Pure.
import { assert, never } from '../../../../base/index.ts'
import { isSame } from '../../../api/objects/same.ts'
import {
  descentAfter,
  parseDescent,
  type VolumeAncestry,
} from '../../../api/objects/lineage/descent.ts'
import {
  isRecovering,
  phaseOf,
  recallOf,
  unrecordedRestore,
} from '../../../api/objects/volume-phase.ts'
import { storeRevisionOf, type ReplicatedVolumePhase } from '../../../api/objects/volume-phase.ts'
import { lineageOf, reportOf } from '../../../api/objects/volume-placement.ts'
import type {
  VolumeDataHolder,
  VolumeRestoreSpec,
  PlannedVolumeChange,
} from '../../../api/objects/volume-placement.ts'
import type {
  VolumeEpochOrigin,
  VolumePlacementSpec,
  VolumePlacement,
} from '../../../api/objects/volume-placement.ts'
import { revisionOf, succeeding } from '../../../api/objects/volume-version.ts'
import { withLaterVolumes } from './later-volume.ts'
import { awaitedNodes, pastAfterRecovery, recalledSpec } from './recovery.ts'
import type { VolumePlacementContext } from './situation-type.ts'
import { successionOf } from './succession.ts'

/** A user needs to know that writes were lost, and of how many failovers only roughly. */
const LOSSES_MAX = 5

/** The spec after one step. It equals the placement's if there is nothing to do. */
export function stepPlacement(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): VolumePlacementSpec {
  const spec = stepPhase(placement, phaseOf(placement), situation)
  assert(spec.holder !== spec.receiver, 'the replica is never the primary')
  assert(
    spec.holder === placement.spec.holder ||
      spec.epoch !== placement.spec.epoch ||
      !!spec.isRecovering,
    'an epoch keeps its primary',
  )
  return spec
}

function stepPhase(
  placement: VolumePlacement,
  phase: ReplicatedVolumePhase,
  situation: VolumePlacementContext,
): VolumePlacementSpec {
  const { spec } = placement
  if (phase.name === 'erasing') return spec
  // Keelson 0.4 has made the spec. It may be older than the disks if its epoch is.
  if (spec.revision === undefined) return { ...spec, revision: revisionOf(spec.epoch) }
  const jump = unrecordedRestore(
    placement,
    Math.max(situation.revision, storeRevisionOf(placement)),
  )
  if ((phase.name === 'recovering' || jump !== undefined) && spec.isRecovering !== true)
    return { ...spec, isRecovering: true, restoredAt: jump ?? spec.restoredAt, next: undefined }
  const restore = dueRestore(placement, phase, situation)
  if (restore !== undefined) return restored(placement, newEpoch(placement), restore, situation)
  const succession = successionOf(placement, situation)
  if (succession.type === 'promote') return promoted(placement, succession.candidate)
  switch (phase.name) {
    case 'recovering':
      return stepRecovering(placement, situation)
    case 'opening':
    case 'missing':
      return spec
    case 'fenced':
      // A primary that is silent cannot make another copy, so the one that could take over stays.
      return { ...withLosses(placement, situation), next: undefined }
    case 'serving':
      return stepServing(placement, situation)
    case 'stopping':
    case 'sealed':
      if (!isWanted(placement, phase.next, situation)) return { ...spec, next: undefined }
      return phase.name === 'sealed' ? begun(placement, phase.next, situation) : spec
    default:
      return never(phase)
  }
}

function stepRecovering(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): VolumePlacementSpec {
  const recalled = recalledSpec(placement, situation)
  if (!isSame(recalled, placement.spec) || awaitedNodes(placement, situation).length > 0) {
    return recalled
  }
  return recovered(placement, { ...recalled, past: pastAfterRecovery(placement, recalled) })
}

function stepServing(
  placement: VolumePlacement,
  situation: VolumePlacementContext,
): VolumePlacementSpec {
  const spec = {
    ...withLaterVolumes(placement, withLosses(placement, situation), situation),
    unheard: unreported(placement, placement.spec.unheard),
  }
  const { receiver, rewind } = situation
  if (spec.receiver !== receiver) return { ...spec, receiver }
  const epoch = newEpoch(placement)
  const restore = plannedRestore(situation)
  if (restore !== undefined) return { ...spec, next: { epoch, restore } }
  if (rewind !== undefined) return { ...spec, next: { epoch, rewind } }
  return canMove(placement, situation) ? { ...spec, next: { epoch } } : spec
}

function isWanted(
  placement: VolumePlacement,
  next: PlannedVolumeChange,
  situation: VolumePlacementContext,
): boolean {
  if (next.restore !== undefined) return isSame(next.restore, plannedRestore(situation))
  if (next.rewind !== undefined) return isSame(next.rewind, situation.rewind)
  return canMove(placement, situation)
}

function canMove(placement: VolumePlacement, situation: VolumePlacementContext): boolean {
  const { holder, receiver } = placement.spec
  const isCopied = receiver !== undefined && reportOf(placement, holder).copiedTo === receiver
  return situation.moves && isCopied && receiver === situation.receiver
}

/** The restore that is asked for, if the pods may be stopped for it. */
function plannedRestore({
  restore,
  canStop,
}: VolumePlacementContext): VolumeRestoreSpec | undefined {
  return restore && canStop ? { node: restore.node, token: restore.token } : undefined
}

/** The restore that is asked for, if no pod can have the files. */
function dueRestore(
  placement: VolumePlacement,
  phase: ReplicatedVolumePhase,
  { restore, nodes }: VolumePlacementContext,
): VolumeRestoreSpec | undefined {
  const { holder } = placement.spec
  if (restore === undefined) return undefined
  const state = nodes.get(holder)?.state
  const recall = recallOf(placement, holder)
  const hasNewDisk = !!recall && !recall.assignment && !reportOf(placement, holder).has
  const isOff = state === 'off' || (restore.isPrimaryLost === true && state !== 'ready')
  return isOff || hasNewDisk || phase.name === 'missing' || phase.name === 'fenced'
    ? restore
    : undefined
}

/** The spec of a planned change whose primary has sealed the epoch before it. */
function begun(
  placement: VolumePlacement,
  { epoch, rewind, restore }: PlannedVolumeChange,
  situation: VolumePlacementContext,
): VolumePlacementSpec {
  const { holder, receiver = holder, handle, descent } = placement.spec
  if (restore !== undefined) return restored(placement, epoch, restore, situation)
  if (rewind === undefined) return withEpoch(placement, epoch, receiver, { cause: 'move' })
  const since = revisionOf(epoch)
  const source = { volume: handle, time: rewind.to, since, askedAt: rewind.from }
  return {
    ...withEpoch(placement, epoch, holder, { cause: 'rewind', rewind }),
    descent: descentAfter(handle, descent, { ancestors: [], sources: [source] }),
  }
}

function restored(
  placement: VolumePlacement,
  epoch: string,
  { node, token }: VolumeRestoreSpec,
  { restore }: VolumePlacementContext,
): VolumePlacementSpec {
  const { handle, descent } = placement.spec
  const { ancestors = [], sources = [] } = parseDescent(restore?.descent) ?? {}
  const from = { ancestors, sources: sources.map((one) => ({ ...one, since: revisionOf(epoch) })) }
  return {
    ...withEpoch(placement, epoch, node, { cause: 'restore', token }),
    restoredBy: token,
    descent: descentAfter(handle, descent, from),
  }
}

function promoted(
  placement: VolumePlacement,
  { node, has, time }: VolumeDataHolder,
): VolumePlacementSpec {
  const { holder, epoch, losses = [] } = placement.spec
  const own = reportOf(placement, node)
  const isExpired = own.expired !== undefined && own.expired === reportOf(placement, holder).term
  const point = isExpired ? own.point : undefined
  const spec = withEpoch(placement, newEpoch(placement), node, { cause: 'failover', point })
  // The files of the epoch before have all writes if this one was never opened.
  const { epoch: opened, missing, flushedTo } = reportOf(placement, holder)
  const isUnopened = node === holder || (opened !== epoch && missing !== epoch)
  if (has === 'files' && isUnopened)
    return { ...spec, descent: withoutSourceOf(epoch, spec.descent) }
  // A restored store may have the report of an earlier shutdown.
  if (flushedTo === node && opened === epoch && !isRecovering(placement)) return spec
  return { ...spec, losses: [...losses, { epoch, node: holder, since: time }].slice(-LOSSES_MAX) }
}

/** A restore or a rewind whose epoch was never opened has replaced nothing. */
function withoutSourceOf(
  epoch: string,
  descent: VolumeAncestry | undefined,
): VolumeAncestry | undefined {
  const sources = descent?.sources?.filter(({ since }) => since !== revisionOf(epoch))
  return descent && { ...descent, sources }
}

function withEpoch(
  placement: VolumePlacement,
  epoch: string,
  primary: string,
  origin: Omit<VolumeEpochOrigin, 'epoch'>,
): VolumePlacementSpec {
  const { spec } = placement
  // The former primary has the snapshots, so it needs only the changes.
  const receiver = primary === spec.holder ? spec.receiver : spec.replication && spec.holder
  const nodes = [...Object.keys(placement.status?.nodes ?? {}), ...(spec.unheard ?? [])]
  const next = {
    ...spec,
    ...succeeding(epoch, lineageOf(spec)),
    holder: primary,
    receiver,
    origin: { ...origin, epoch: spec.epoch, nodes: [...new Set(nodes)].toSorted() },
    next: undefined,
  }
  return spec.isRecovering === true ? recovered(placement, next) : next
}

/** Ends a recovery. A node that is away may have files, and must be let in to say so later. */
function recovered(placement: VolumePlacement, spec: VolumePlacementSpec): VolumePlacementSpec {
  const { holder, receiver, origin, losses = [], unheard = [] } = placement.spec
  const former = new Set([
    holder,
    receiver ?? holder,
    ...(origin?.nodes ?? []),
    ...losses.map(({ node }) => node),
    ...unheard,
  ])
  const revision = storeRevisionOf(placement)
  return { ...spec, isRecovering: undefined, revision, unheard: unreported(placement, [...former]) }
}

function unreported(
  placement: VolumePlacement,
  nodes: readonly string[] = [],
): readonly string[] | undefined {
  const left = nodes.filter((node) => reportOf(placement, node).serial === undefined)
  return left.length > 0 ? left : undefined
}

/** Without the losses that a user has seen, and those that the former primary has ruled out. */
function withLosses(
  placement: VolumePlacement,
  { dismissed }: VolumePlacementContext,
): VolumePlacementSpec {
  const { spec } = placement
  const all = spec.losses ?? []
  const losses = all
    .slice(all.findIndex(({ epoch }) => epoch === dismissed) + 1)
    .filter(({ epoch, node }) => reportOf(placement, node).intact !== epoch)
  return { ...spec, losses: losses.length > 0 ? losses : undefined }
}

/** Only one write of this version can succeed, so no two epochs get this name. */
function newEpoch({ metadata }: VolumePlacement): string {
  return `${metadata.uid}/${metadata.resourceVersion}`
}
