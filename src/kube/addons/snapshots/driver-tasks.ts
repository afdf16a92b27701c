import type { Node } from '../../api/generated/core.ts'
import { timeText } from '../../api/times.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning } from '../../client/event-recorder.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import type { ReconcileContext } from '../../client/runner/controller.ts'
import { task, type ControllerTask } from '../../client/runner/writes.ts'
import { csiErrorText, hasCsiCode, isFinal, type CsiClient } from '../../csi-protocol/driver.ts'
import type { Snapshot } from '../../csi-protocol/generated/messages.ts'
import { secretData } from '../../csi-protocol/secrets.ts'
import { driverOn, SIMULATED_DRIVER } from '../csi-controllers/agent-calls.ts'
import { isNodeLocal, nodesOf } from '../csi-controllers/drivers.ts'
import { driverParameters } from '../csi-controllers/secrets.ts'
import { MANAGED_BY, SECRET_NAME, SECRET_NAMESPACE } from './binding.ts'
import { VolumeSnapshotClass, VolumeSnapshotContent } from './resources.ts'

type SnapshotContentObject = VolumeSnapshotContent

/** The content's driver, and the `secrets` of its calls. */
interface CsiSnapshotDriverAccess {
  readonly csi: CsiClient
  readonly secrets: Readonly<Record<string, string>> | undefined
}

/** Asks the driver for a snapshot of the content's volume, and records the answer. */
export function takeSnapshot(
  content: SnapshotContentObject,
  context: ReconcileContext,
): ControllerTask {
  const name = content.spec.volumeSnapshotClassName
  const found = name === undefined ? undefined : context.get(VolumeSnapshotClass, { name })
  return driverTask(content, context, 'SnapshotCreationFailed', async (access) => {
    if (name && !found) throw new Error(`the VolumeSnapshotClass "${name}" does not exist`)
    return createSnapshot(access, content, found)
  })
}

/** Records the state of a snapshot that is known by its handle, as one of an administrator is. */
export function lookUpSnapshot(
  content: SnapshotContentObject,
  context: ReconcileContext,
): ControllerTask {
  const snapshotId = content.spec.source.snapshotHandle ?? content.status?.snapshotHandle
  return driverTask(content, context, 'SnapshotCheckFailed', async ({ csi, secrets }) => {
    try {
      const { entries } = await csi.call('ListSnapshots', { snapshotId, secrets })
      const snapshot = entries?.[0]?.snapshot
      if (snapshot === undefined) throw new Error(`the driver has no snapshot "${snapshotId}"`)
      return snapshot
    } catch (error) {
      if (hasCsiCode(error, 'Unimplemented')) return { snapshotId, readyToUse: true }
      throw error
    }
  })
}

/** Deletes the stored snapshot, also one whose creation was never answered. */
export function deleteSnapshot(
  content: SnapshotContentObject,
  context: ReconcileContext,
): ControllerTask {
  const { spec, status } = content
  const found = context.get(VolumeSnapshotClass, { name: spec.volumeSnapshotClassName ?? '' })
  return driverTask(content, context, 'SnapshotDeleteError', async (access) => {
    let snapshotId = status?.snapshotHandle ?? spec.source.snapshotHandle
    try {
      // Repeating the creation is CSI's only way from a name to an id.
      snapshotId ??= (await createSnapshot(access, content, found)).snapshotId
    } catch (error) {
      if (isFinal(error)) return undefined
      throw error
    }
    await access.csi.call('DeleteSnapshot', { snapshotId, secrets: access.secrets })
    return undefined
  })
}

async function createSnapshot(
  { csi, secrets }: CsiSnapshotDriverAccess,
  { metadata, spec }: SnapshotContentObject,
  snapshotClass: VolumeSnapshotClass | undefined,
): Promise<Snapshot> {
  const { snapshot } = await csi.call('CreateSnapshot', {
    name: `snapshot-${spec.volumeSnapshotRef.uid || metadata.uid}`,
    sourceVolumeId: spec.source.volumeHandle,
    parameters: driverParameters(snapshotClass?.parameters),
    secrets,
  })
  if (!snapshot?.snapshotId) throw new Error('the driver has returned no snapshot')
  return snapshot
}

/** Writes the call's snapshot, or its failure, into the content's status. */
function driverTask(
  content: SnapshotContentObject,
  context: ReconcileContext,
  reason: string,
  call: (access: CsiSnapshotDriverAccess) => Promise<Snapshot | undefined>,
): ControllerTask {
  const { metadata, spec, status } = content
  const node = isSimulated(content) ? undefined : nodeOf(content, context)
  return task(
    `call the driver for volumesnapshotcontents ${metadata.name}`,
    async (client, report) => {
      // No precondition covers the driver's data, and the deletion policy may just have changed.
      const live = await client.get(VolumeSnapshotContent, metadata)
      if (live?.metadata.resourceVersion !== metadata.resourceVersion)
        throw new Error('the cache is behind')
      let snapshot: Snapshot | undefined
      try {
        if (typeof node === 'string') throw new Error(node)
        const { [SECRET_NAME]: name, [SECRET_NAMESPACE]: namespace } = metadata.annotations ?? {}
        const secrets = await secretData(client, { namespace, name })
        const csi = node ? driverOn(client, spec.driver, node) : SIMULATED_DRIVER
        snapshot = await call({ csi, secrets })
      } catch (cause) {
        const error = { message: csiErrorText(cause), time: timeText(context.now) }
        report(warning(reason, error.message))
        if (error.message !== status?.error?.message) await setStatus(client, content, { error })
        throw cause
      }
      if (snapshot !== undefined) await setStatus(client, content, statusOf(snapshot))
    },
  )
}

/** The node through which the driver is called, or why there is none. */
function nodeOf(
  { metadata, spec }: SnapshotContentObject,
  view: InformerCacheReader,
): Node | string {
  // A simulated node would report a snapshot of real data as taken, or as deleted.
  const nodes = nodesOf(view, spec.driver).filter((node) => !isSimulated(node))
  if (!isNodeLocal(view, spec.driver)) return nodes[0] ?? `no node runs the driver ${spec.driver}`
  const name = metadata.labels?.[MANAGED_BY]
  if (name === undefined) return `the label ${MANAGED_BY} must name the snapshot's node`
  const node = nodes.find((one) => one.metadata.name === name)
  return node ?? `the node ${name} does not run the driver ${spec.driver}`
}

function statusOf({ snapshotId, sizeBytes, creationTime: time, readyToUse }: Snapshot): object {
  return {
    snapshotHandle: snapshotId,
    restoreSize: sizeBytes,
    creationTime: time && (time.seconds ?? 0) * 1e9 + (time.nanos ?? 0),
    readyToUse: readyToUse ?? false,
    error: null,
  }
}

async function setStatus(
  client: KubeClient,
  { metadata }: SnapshotContentObject,
  status: object,
): Promise<void> {
  const patch = { metadata: { uid: metadata.uid }, status }
  await client.patch(VolumeSnapshotContent, metadata, patch, { subresource: 'status' })
}
