import { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { isDeleting, keyOf } from '../../api/objects/resource.ts'
import { refersTo } from '../../api/objects/volumes.ts'
import { normal, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import {
  defineController,
  watch,
  type ReconcileContext,
  type Controller,
} from '../../client/runner/controller.ts'
import { capabilityOf, storageBytes, storageText } from '../../csi-protocol/capabilities.ts'
import { CsiError, csiErrorText, hasCsiCode, type CsiClient } from '../../csi-protocol/driver.ts'
import type { ControllerExpandVolumeResponse } from '../../csi-protocol/generated/messages.ts'
import { reportResize, resizeStageOf } from '../../csi-protocol/resize-status.ts'
import { secretData } from '../../csi-protocol/secrets.ts'
import { controllerRpcs, driverOn } from './agent-calls.ts'
import { driverPlan } from './driver-task.ts'
import { driverWatches, isManaged, requireNode } from './drivers.ts'

/** The driver will never grant this request. */
const INFEASIBLE = ['InvalidArgument', 'OutOfRange', 'NotFound', 'Unimplemented'] as const

/** Expands the volumes of claims that request more than they have. */
export const resizer: Controller = defineController({
  name: 'csi-resizer',
  for: PersistentVolumeClaim,
  wakesOn: wantsMore,
  watches: [
    watch(PersistentVolume),
    ...driverWatches((view) =>
      view
        .list(PersistentVolumeClaim)
        .filter(wantsMore)
        .map(({ metadata }) => keyOf(metadata)),
    ),
  ],
  plan(claim, context) {
    const volume = context.get(PersistentVolume, { name: claim.spec.volumeName ?? '' })
    if (!wantsMore(claim) || !volume?.spec.csi || !refersTo(volume, claim)) return {}
    if (!isManaged(context, volume.spec.csi.driver) || isSettled(claim)) return {}
    const { name } = volume.metadata
    const words = { reason: 'VolumeResizeFailed', prefix: `resize volume "${name}" failed: ` }
    return driverPlan(context, `expand ${name}`, words, (client, report) =>
      resize(client, context, claim, volume, report),
    )
  },
})

function wantsMore(claim: PersistentVolumeClaim): boolean {
  const { spec, status } = claim
  const isLive = status.phase === 'Bound' && !isDeleting(claim)
  return isLive && storageBytes(spec.resources.requests) > storageBytes(status.capacity)
}

/** Whether the node is to finish this request, or the driver has refused it for good. */
function isSettled(claim: PersistentVolumeClaim): boolean {
  const stage = resizeStageOf(claim)
  const asked = storageBytes(claim.status.allocatedResources)
  const wanted = storageBytes(claim.spec.resources.requests)
  if (stage === 'ControllerResizeInfeasible') return asked === wanted
  return stage?.startsWith('Node') === true && asked >= wanted
}

/** Each write of the claim has a precondition, so a plan from an old cache stops at the first. */
async function resize(
  client: KubeClient,
  context: ReconcileContext,
  cached: PersistentVolumeClaim,
  volume: PersistentVolume,
  report: (event: KubeEventDraft) => void,
): Promise<void> {
  const { now } = context
  const { uid, name } = volume.metadata
  const { requests } = cached.spec.resources
  const csi = driverOn(client, volume.spec.csi?.driver ?? '', requireNode(context, volume))
  const started = {
    stage: 'ControllerResizeInProgress',
    condition: { type: 'Resizing' },
    allocated: requests?.['storage'],
  } as const
  const claim = await reportResize(client, cached, started, now)
  report(normal('Resizing', `External resizer is resizing volume ${name}`))
  const result = await expand(client, csi, volume, storageBytes(requests)).catch(
    async (error: unknown) => {
      if (!hasCsiCode(error, ...INFEASIBLE)) throw error
      const condition = { type: 'ControllerResizeError', message: csiErrorText(error) }
      await reportResize(client, claim, { stage: 'ControllerResizeInfeasible', condition }, now)
      throw error
    },
  )
  const capacity = storageText(Math.max(result.capacityBytes ?? 0, storageBytes(requests)))
  await client.patch(
    PersistentVolume,
    { name },
    { metadata: { uid }, spec: { capacity: { storage: capacity } } },
  )
  if (result.nodeExpansionRequired === true) {
    const message = 'Waiting for the node to finish the resize, once a pod mounts the volume.'
    const condition = { type: 'FileSystemResizePending', message }
    await reportResize(client, claim, { stage: 'NodeResizePending', condition }, now)
    return report(
      normal('FileSystemResizeRequired', 'Require file system resize of volume on node'),
    )
  }
  await reportResize(client, claim, { capacity }, now)
  report(normal('VolumeResizeSuccessful', 'Resize volume succeeded'))
}

async function expand(
  client: KubeClient,
  csi: CsiClient,
  { spec }: PersistentVolume,
  requiredBytes: number,
): Promise<ControllerExpandVolumeResponse> {
  const rpcs = await controllerRpcs(csi)
  if (!rpcs.has('EXPAND_VOLUME')) {
    const { capabilities = [] } = await csi.call('GetPluginCapabilities', {})
    if (capabilities.some((one) => one.volumeExpansion)) return { nodeExpansionRequired: true }
    throw new CsiError('Unimplemented', 'the driver cannot expand volumes')
  }
  return csi.call('ControllerExpandVolume', {
    volumeId: spec.csi?.volumeHandle,
    capacityRange: { requiredBytes },
    volumeCapability: capabilityOf(spec, rpcs),
    secrets: await secretData(client, spec.csi?.controllerExpandSecretRef),
  })
}
