import { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../../api/generated/core.ts'
import { StorageClass } from '../../../api/generated/storage.ts'
import {
  claimText,
  isReplicated,
  nodeOfVolume,
  VOLUME_MARKS,
} from '../../../api/objects/local-volumes.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { isDeleting, keyOf, keysOf } from '../../../api/objects/resource.ts'
import { isSame } from '../../../api/objects/same.ts'
import { descentOf, type VolumeClaimBindingRecord } from '../../../api/objects/lineage/descent.ts'
import { hasJumped, storeRevisionOf } from '../../../api/objects/volume-phase.ts'
import {
  reportOf,
  VolumePlacement,
  type VolumePlacementSpec,
} from '../../../api/objects/volume-placement.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import { normal, warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import { isFenced } from '../../../client/node-liveness.ts'
import { defineController, watch } from '../../../client/runner/controller.ts'
import type {
  ReconcileContext,
  Controller,
  ReconcilePlan,
} from '../../../client/runner/controller.ts'
import { create, patch, remove, update } from '../../../client/runner/writes.ts'
import { storageBytes } from '../../../csi-protocol/capabilities.ts'
import { doubtRestoredVolume, followPlacement } from './effects.ts'
import { resumedSpec, switchTo } from './later-volume.ts'
import { dueSuccessor } from './recovery.ts'
import { replicationOf } from './settings.ts'
import { readSituation, type VolumeContextWithObstacles } from './situation.ts'
import { stepPlacement } from './step.ts'
import { claimOf, classOf, usersOf, volumesOf } from './users.ts'

/** A copy outlasts a reboot of its node, since another would have to be sent whole. */
const PATIENCE_MS = { withCopy: 180_000, unreached: 15_000 }
/** An obstacle may be any pod of another node, and those wake no volume. */
const LOOK_MS = 5000

/** Since when another node would be a better replica. */
interface VolumeReplicaChangeTimer {
  readonly receiver: string
  readonly since: number
}

/** Decides where each local volume and its copy are, and has its objects and pods follow. */
export const placer: Controller = defineController<PersistentVolume, VolumeReplicaChangeTimer>({
  name: 'volume-placer',
  for: PersistentVolume,
  watches: [
    watch(PersistentVolume, (now, _, view) => (now ? groupKeys(view, now.metadata.name) : [])),
    watch(VolumePlacement, (now, before, view) => groupKeys(view, (now ?? before)?.metadata.name)),
    watch(PersistentVolumeClaim, (now) => [now?.spec.volumeName ?? []].flat()),
    watch(Pod, (now, before, view) => {
      const pod = now ?? before
      return pod === undefined ? [] : keysOf(volumesOf(view, pod))
    }),
    watch(StorageClass, (_now, _before, view) => allKeys(view)),
    watch(Node, (now, before, view) => (hasChanged(now, before) ? allKeys(view) : [])),
  ],
  plan: planVolume,
  planAbsent(at, view) {
    const placement = view.get(VolumePlacement, at)
    if (placement === undefined) return {}
    const names = Object.keys(placement.status?.nodes ?? {})
    const isErasing = placement.spec.isErased && names.some((name) => view.get(Node, { name }))
    return isErasing ? {} : { writes: [remove(VolumePlacement, placement)] }
  },
})

function planVolume(
  volume: PersistentVolume,
  context: ReconcileContext<VolumeReplicaChangeTimer>,
): ReconcilePlan<VolumeReplicaChangeTimer, never> {
  const holder = nodeOfVolume(volume)
  if (holder === undefined) return {}
  const { name, uid, resourceVersion, annotations } = volume.metadata
  const users = usersOf(context, volume)
  const placement = context.get(VolumePlacement, { name })
  if (placement === undefined) {
    const resumed = resumedSpec(volume)
    const isMarked =
      annotations?.[VOLUME_MARKS.moveTo] === holder || annotations?.[VOLUME_MARKS.held]
    if (isMarked && resumed === undefined) {
      const metadata = { annotations: { [VOLUME_MARKS.moveTo]: null, [VOLUME_MARKS.held]: null } }
      return { writes: [patch(PersistentVolume, volume, { metadata })] }
    }
    if (isDeleting(volume) && !claimOf(context, volume)) return {}
    // A placement that is made again begins before all epochs that the disks may have.
    const first = { holder, epoch: `${uid}/0`, revision: Number(resourceVersion), ...resumed }
    const spec = { ...first, ...describe(context, volume, first) }
    return { writes: [create(VolumePlacement, { metadata: { name }, spec })] }
  }
  // A PersistentVolume that was made again names the primary itself.
  const { volumeUid, handle } = placement.spec
  if (volumeUid !== uid || handle !== volume.spec.csi?.volumeHandle)
    return { writes: [remove(VolumePlacement, placement)] }
  if (placement.spec.isErased === true) return {}
  // A recovery needs the binding, which a placement of Keelson 0.5 lacks.
  const binding = bindingOf(context, volume, placement.spec)
  if (binding && !placement.spec.binding)
    return {
      writes: [update(VolumePlacement, { ...placement, spec: { ...placement.spec, binding } })],
    }
  const situation = readSituation(users, volume, placement, context.now)
  const doubts = doubtRestoredVolume(
    volume,
    placement,
    Math.max(situation.revision, storeRevisionOf(placement)),
  )
  if (doubts.length > 0) return { writes: doubts }
  const successor = dueSuccessor(placement, situation)
  if (successor !== undefined) return { writes: [switchTo(successor, volume, placement)] }
  const memory = users.group[0] === volume ? graceOf(context, placement, situation) : undefined
  const { receiver } = memory ?? situation
  const moves = situation.moves && !memory
  const stepped = stepPlacement(placement, { ...situation, receiver, moves })
  const recoveringSince = stepped.isRecovering
    ? (stepped.recoveringSince ?? context.now)
    : undefined
  const spec = { ...stepped, ...describe(context, volume, stepped), recoveringSince }
  if (isSame(spec, placement.spec)) {
    const isWaiting =
      memory ?? situation.obstacle ?? situation.failoverObstacle ?? spec.next ?? recoveringSince
    const wakeAt = isWaiting === undefined ? undefined : context.now + LOOK_MS
    return { ...followPlacement(context, volume, placement, situation), memory, wakeAt }
  }
  const event = eventOf(placement.spec, spec)
  const onSuccess = event && (() => ({ ...event, about: claimOf(context, volume) }))
  return { writes: [update(VolumePlacement, { ...placement, spec }, { onSuccess })] }
}

/** Defined while a replica that would be replaced still gets time to recover. */
function graceOf(
  context: ReconcileContext<VolumeReplicaChangeTimer>,
  placement: VolumePlacement,
  situation: VolumeContextWithObstacles,
): VolumeReplicaChangeTimer | undefined {
  const { memory, monotonic = context.now } = context
  const { holder, receiver = '' } = placement.spec
  const node = context.get(Node, { name: receiver })
  if (node === undefined || isFenced(node) || receiver === situation.receiver) return undefined
  const hasCopy = !situation.target && reportOf(placement, receiver).has !== undefined
  if (!hasCopy && reportOf(placement, holder).unreached !== receiver) return undefined
  const since = memory?.receiver === receiver ? memory.since : monotonic
  return monotonic - since < PATIENCE_MS[hasCopy ? 'withCopy' : 'unreached']
    ? { receiver, since }
    : undefined
}

/** The part of a spec that repeats other objects, which nodes may not read. */
function describe(
  view: InformerCacheReader,
  volume: PersistentVolume,
  spec: Partial<VolumePlacementSpec>,
): Omit<VolumePlacementSpec, 'holder' | 'epoch'> {
  const { namespace = '', name = '', uid } = claimOf(view, volume)?.metadata ?? {}
  const { replication } = replicationOf(volume, classOf(view, volume))
  return {
    volumeUid: volume.metadata.uid,
    handle: volume.spec.csi?.volumeHandle ?? '',
    capacityBytes: Math.max(storageBytes(volume.spec.capacity), spec.capacityBytes ?? 0),
    descent: spec.descent ?? descentOf(volume),
    binding: bindingOf(view, volume, spec),
    claim: uid === undefined ? undefined : { namespace, name, uid },
    replication: isReplicated(volume) ? replication : undefined,
  }
}

/** A claim that a rewind brings back gets its volume anew. */
function bindingOf(
  view: InformerCacheReader,
  volume: PersistentVolume,
  { binding, claim: known, revision = 0 }: Partial<VolumePlacementSpec>,
): VolumeClaimBindingRecord | undefined {
  const { metadata } = claimOf(view, volume) ?? {}
  if (metadata === undefined) {
    const wasBound = volume.spec.claimRef?.uid !== undefined
    const last = binding ?? (wasBound ? { claim: claimText(volume), since: revision } : undefined)
    return last && { ...last, isReleased: true }
  }
  const claim = keyOf(metadata)
  if (binding?.claim === claim && !binding.isReleased) return binding
  // Keelson 0.5 has not recorded when it bound the volume.
  const isOld = binding === undefined && known?.uid === metadata.uid
  return { claim, since: isOld ? revision : Number(volume.metadata.resourceVersion) }
}

function eventOf(
  before: VolumePlacementSpec,
  now: VolumePlacementSpec,
): KubeEventDraft | undefined {
  if (now.epoch === before.epoch) return undefined
  if (now.isRecovering === true) {
    return normal(
      'VolumeRecovered',
      `The node ${now.holder} has a newer state of the volume than the restored store recorded`,
    )
  }
  if (now.origin?.cause === 'rewind')
    return normal('VolumeRewound', "The volume's files were rewound to a snapshot")
  if (now.origin?.cause === 'restore') {
    return normal('VolumeRestored', `The files are restored on ${now.holder}`)
  }
  const way = `from ${before.holder} to ${now.holder}`
  if (now.origin?.cause === 'move') return normal('VolumeMoved', `The volume has moved ${way}`)
  return warning(
    'VolumeFailedOver',
    `The volume has failed over ${way}, and may lack the last writes`,
  )
}

function groupKeys(view: InformerCacheReader, name = ''): readonly string[] {
  const volume = view.get(PersistentVolume, { name })
  return volume === undefined ? [name] : keysOf(usersOf(view, volume).group)
}

function allKeys(view: InformerCacheReader): readonly string[] {
  return keysOf([
    ...view.list(PersistentVolume).filter(nodeOfVolume),
    ...view.list(VolumePlacement),
  ])
}

/** The first write to a Node after a restore that has left no record counts as a change too. */
function hasChanged(now: Node | undefined, before: Node | undefined): boolean {
  const revisionOf = (node: Node | undefined): number => Number(node?.metadata.resourceVersion)
  return !isSame(factsOf(now), factsOf(before)) || hasJumped(revisionOf(before), revisionOf(now))
}

function factsOf(node: Node | undefined): unknown {
  const { name, labels, annotations = {} } = node?.metadata ?? {}
  const marks = [annotations[VOLUME_MARKS.transfers], annotations[VOLUME_MARKS.unlisted]]
  return node && [name, labels, marks, node.spec, isReady(node)]
}
