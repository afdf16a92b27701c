import { PersistentVolume, PersistentVolumeClaim } from '../../api/generated/core.ts'
import { normal, warning, type EventRecorder } from '../../client/event-recorder.ts'
import { storageBytes } from '../../csi-protocol/capabilities.ts'
import { csiErrorText } from '../../csi-protocol/driver.ts'
import { reportResize, resizeStageOf } from '../../csi-protocol/resize-status.ts'
import { secretData } from '../../csi-protocol/secrets.ts'
import { targetPath } from './records.ts'
import { capabilityFor, isReadOnly } from './request.ts'
import { stagingOf, type CsiVolumeCallContext } from './volume-calls.ts'

/** Whether a mounted volume may have to be expanded on this node. */
export function isExpandable({ use, rpcs }: CsiVolumeCallContext): boolean {
  return use.persistent !== undefined && rpcs.has('EXPAND_VOLUME') && !isReadOnly(use)
}

/** Finishes the expansion of a mounted volume, if its resizer has left that to the node. */
export async function expandIfPending(
  mounting: CsiVolumeCallContext,
  events: EventRecorder,
): Promise<void> {
  const { host, use, csi, rpcs, dir } = mounting
  const { client, clock } = host.deps
  const { namespace, name = '' } = use.persistent?.spec.claimRef ?? {}
  const claim = await client.get(PersistentVolumeClaim, { namespace, name })
  const stage = claim && resizeStageOf(claim)
  if (!claim || (stage !== 'NodeResizePending' && stage !== 'NodeResizeInProgress')) return
  const { metadata, spec } =
    (await client.get(PersistentVolume, { name: claim.spec.volumeName ?? '' })) ?? {}
  if (spec?.csi === undefined || metadata?.uid !== use.persistent?.metadata.uid) return
  const what = `for volume "${claim.spec.volumeName}"`
  try {
    await csi.call('NodeExpandVolume', {
      volumeId: spec.csi.volumeHandle,
      volumePath: targetPath(dir),
      capacityRange: { requiredBytes: storageBytes(spec.capacity) },
      stagingTargetPath: stagingOf(mounting),
      volumeCapability: capabilityFor(use, rpcs),
      secrets: await secretData(client, spec.csi.nodeExpandSecretRef),
    })
  } catch (error) {
    const message = `MountVolume.NodeExpandVolume failed ${what}: ${csiErrorText(error)}`
    for (const about of [use.pod, claim])
      events.record(about, warning('VolumeResizeFailed', message))
    throw error
  }
  await reportResize(client, claim, { capacity: spec.capacity?.['storage'] }, clock.wallTime())
  const done = normal(
    'FileSystemResizeSuccessful',
    `MountVolume.NodeExpandVolume succeeded ${what}`,
  )
  for (const about of [use.pod, claim]) events.record(about, done)
}
