import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  type Pod,
} from '../../api/generated/core.ts'
import { CSIDriver, VolumeAttachment } from '../../api/generated/storage.ts'
import { isTrue } from '../../api/objects/conditions.ts'
import {
  attachmentName,
  needsAttachment,
  uniqueVolumeName,
  type CsiVolumeId,
} from '../../api/objects/csi.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { isDeleting } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { claimNamesOf, refersTo } from '../../api/objects/volumes.ts'
import { ATTACHMENTS_BY_VOLUME, PODS_BY_NODE } from '../../client/cache/indexes.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import { isDeclaredOff } from '../../client/node-liveness.ts'
import type { ReconcileContext, ReconcilePlan } from '../../client/runner/controller.ts'
import { create, patch, remove, type Write } from '../../client/runner/writes.ts'
import { ATTACHMENTS_BY_NODE } from './indexes.ts'

/** How long a node that is not ready may keep a volume that none of its pods needs. */
const UNMOUNT_WAIT_MS = 360_000

/** What the last plan for a node knew. */
export interface VolumeAttachReconcileState {
  /** Since when each attachment has not been needed. */
  readonly unneededSince: ReadonlyMap<string, number>
  /** The warnings that pods have been given. */
  readonly said: ReadonlySet<string>
}

/** A volume that pods of the node need. */
interface NeededVolumeAttachment {
  readonly volume: PersistentVolume
  readonly id: CsiVolumeId
  readonly pods: readonly Pod[]
}

/**
 * An attachment is deleted only after its volume has left `volumesAttached`, by a write that fails
 * if the Node has changed. So an agent that sees a volume both there and in use may mount it.
 */
export function planAttachments(
  node: Node,
  context: ReconcileContext<VolumeAttachReconcileState>,
): ReconcilePlan<VolumeAttachReconcileState, never> {
  const { now, memory } = context
  const needs = needsOf(node.metadata.name, context)
  const all = context.find(ATTACHMENTS_BY_NODE, node.metadata.name)
  const live = all.filter((one) => !isDeleting(one))
  const unneeded = live.map(({ metadata }) => metadata.name).filter((name) => !needs.has(name))
  const unneededSince = new Map(
    unneeded.map((name) => [name, memory?.unneededSince.get(name) ?? now]),
  )
  const detachAt = (one: VolumeAttachment): number =>
    detachTime(node, uniqueNameOf(one, context), unneededSince.get(one.metadata.name))
  const kept = live.filter((one) => detachAt(one) > now)
  const missing = [...needs].filter(([name]) => !all.some(({ metadata }) => metadata.name === name))
  const warnings = [...needs].flatMap(([name, need]) => warningsOf(name, need, context))
  const said = new Set(warnings.map(noticeKey))
  return {
    writes: [
      ...statusWrites(node, kept, context),
      live.filter((one) => !kept.includes(one)).map((one) => remove(VolumeAttachment, one)),
      missing
        .filter(([name, need]) => !isTaken(name, need, context))
        .map(([name, need]) => attach(name, need, node)),
    ],
    events: [
      ...warnings.filter((one) => !memory?.said.has(noticeKey(one))),
      ...successes(node, kept, needs),
    ],
    wakeAt: Math.min(...kept.map(detachAt)),
    memory: unneededSince.size + said.size > 0 ? { unneededSince, said } : undefined,
  }
}

/** By the name of the attachment. */
function needsOf(
  nodeName: string,
  view: InformerCacheReader,
): ReadonlyMap<string, NeededVolumeAttachment> {
  const needs = new Map<string, NeededVolumeAttachment>()
  for (const pod of view.find(PODS_BY_NODE, nodeName).filter((one) => !isTerminal(one))) {
    for (const name of claimNamesOf(pod)) {
      const claim = view.get(PersistentVolumeClaim, { namespace: pod.metadata.namespace, name })
      const volume = view.get(PersistentVolume, { name: claim?.spec.volumeName ?? '' })
      const id = volume?.spec.csi
      if (!claim || !volume || !id || !refersTo(volume, claim)) continue
      if (!needsAttachment(view.get(CSIDriver, { name: id.driver }))) continue
      const key = attachmentName(id, nodeName)
      needs.set(key, { volume, id, pods: [...(needs.get(key)?.pods ?? []), pod] })
    }
  }
  return needs
}

/** Infinity while a pod needs the volume, or a healthy node has it mounted. */
function detachTime(node: Node, unique: string, since: number | undefined): number {
  if (since === undefined) return Infinity
  const { status } = node
  // Kubernetes' controller also goes by the taint alone, even on a node that is Ready.
  if (isDeclaredOff(node) || !status.volumesInUse?.includes(unique)) return since
  return isTrue(status.conditions, 'Ready') ? Infinity : since + UNMOUNT_WAIT_MS
}

function uniqueNameOf({ spec }: VolumeAttachment, view: InformerCacheReader): string {
  const id = view.get(PersistentVolume, { name: spec.source.persistentVolumeName ?? '' })?.spec.csi
  return id === undefined ? '' : uniqueVolumeName(id)
}

function statusWrites(
  node: Node,
  kept: readonly VolumeAttachment[],
  view: InformerCacheReader,
): readonly Write[] {
  const names = kept.filter(({ status }) => status.attached).map((one) => uniqueNameOf(one, view))
  const attached = names
    .filter(Boolean)
    .toSorted()
    .map((name) => ({ name, devicePath: '' }))
  if (isSame(attached, node.status.volumesAttached)) return []
  const { resourceVersion } = node.metadata
  const status = { volumesAttached: attached.length > 0 ? attached : null }
  return [patch(Node, node, { metadata: { resourceVersion }, status }, { subresource: 'status' })]
}

function attach(name: string, { volume, id }: NeededVolumeAttachment, node: Node): Write {
  const source = { persistentVolumeName: volume.metadata.name }
  const spec = { attacher: id.driver, nodeName: node.metadata.name, source }
  return create(VolumeAttachment, { metadata: { name }, spec })
}

/** Whether a volume for one node has an attachment to another. */
function isTaken(
  name: string,
  { volume }: NeededVolumeAttachment,
  view: InformerCacheReader,
): boolean {
  if (volume.spec.accessModes?.some((mode) => mode.endsWith('Many'))) return false
  const attachments = view.find(ATTACHMENTS_BY_VOLUME, volume.metadata.name)
  return attachments.length > 0 && attachments.every(({ metadata }) => metadata.name !== name)
}

function warningsOf(
  name: string,
  need: NeededVolumeAttachment,
  view: InformerCacheReader,
): readonly KubeEventDraft[] {
  const what = `volume "${need.volume.metadata.name}"`
  const error = view.get(VolumeAttachment, { name })?.status.attachError?.message
  const message = isTaken(name, need, view)
    ? `Multi-Attach error for ${what} Volume is already exclusively attached to one node and can't be attached to another`
    : error && `AttachVolume.Attach failed for ${what} : ${error}`
  return message
    ? need.pods.map((about) => ({ ...warning('FailedAttachVolume', message), about }))
    : []
}

function successes(
  { status }: Node,
  kept: readonly VolumeAttachment[],
  needs: ReadonlyMap<string, NeededVolumeAttachment>,
): readonly KubeEventDraft[] {
  return kept.flatMap(({ metadata, status: { attached } }) => {
    const need = attached ? needs.get(metadata.name) : undefined
    if (!need || status.volumesAttached?.some(({ name }) => name === uniqueVolumeName(need.id)))
      return []
    const message = `AttachVolume.Attach succeeded for volume "${need.volume.metadata.name}"`
    return need.pods.map((about) => ({ ...normal('SuccessfulAttachVolume', message), about }))
  })
}

function noticeKey({ about, message }: KubeEventDraft): string {
  return `${about?.metadata.uid} ${message}`
}
