import { CsiError } from '../../csi-protocol/driver.ts'
import type * as csi from '../../csi-protocol/generated/messages.ts'
import { checkParameters, pageOf, required } from './checks.ts'
import { copyData } from './copying.ts'
import { idOf } from './volume-folder-store.ts'
import { isPooled } from './names.ts'
import {
  exclusively,
  existingVolume,
  type LocalVolumeSnapshotRecord,
  type LocalVolumeStorage,
} from './storage.ts'
import { versionForCopy } from './versions.ts'

/** Copies a volume. The snapshot is complete and on disk when this resolves. */
export async function createSnapshot(
  storage: LocalVolumeStorage,
  request: csi.CreateSnapshotRequest,
): Promise<csi.CreateSnapshotResponse> {
  const volumeId = required(request.sourceVolumeId, 'source_volume_id')
  const id = idOf(required(request.name, 'name'), isPooled(volumeId))
  checkParameters(request.parameters)
  return exclusively(storage, { volumes: [volumeId], snapshot: id }, async () => {
    const facts = (await storage.snapshots.get(id)) ?? (await take(storage, id, volumeId))
    if (facts.volumeId === volumeId) return { snapshot: describe(id, facts) }
    throw new CsiError('AlreadyExists', `the snapshot "${id}" belongs to another volume`)
  })
}

/** Deletes a snapshot, after the copies of it that are under way. */
export async function deleteSnapshot(
  storage: LocalVolumeStorage,
  request: csi.DeleteSnapshotRequest,
): Promise<csi.DeleteSnapshotResponse> {
  const id = required(request.snapshotId, 'snapshot_id')
  await exclusively(storage, { snapshot: id }, async () => {
    if ((await storage.snapshots.get(id)) !== undefined) await storage.snapshots.remove(id)
  })
  return {}
}

/** Lists the snapshots of this node, or those with an id or a source. */
export async function listSnapshots(
  storage: LocalVolumeStorage,
  request: csi.ListSnapshotsRequest,
): Promise<csi.ListSnapshotsResponse> {
  const { snapshotId, sourceVolumeId } = request
  const chosen = (await storage.snapshots.list())
    .filter(([id]) => !snapshotId || id === snapshotId)
    .filter(([, { volumeId }]) => !sourceVolumeId || volumeId === sourceVolumeId)
  const { page, nextToken } = pageOf(chosen, request)
  return { entries: page.map(([id, facts]) => ({ snapshot: describe(id, facts) })), nextToken }
}

/** The record of a snapshot that must exist. */
export async function existingSnapshot(
  storage: LocalVolumeStorage,
  id: string,
): Promise<LocalVolumeSnapshotRecord> {
  const facts = await storage.snapshots.get(id)
  if (facts !== undefined) return facts
  throw new CsiError('NotFound', `there is no snapshot "${id}" on the node ${storage.nodeName}`)
}

async function take(
  storage: LocalVolumeStorage,
  id: string,
  volumeId: string,
): Promise<LocalVolumeSnapshotRecord> {
  const { capacityBytes: sizeBytes } = await existingVolume(storage, volumeId)
  if (isPooled(id)) await storage.pool.reserveSnapshotOf(storage.volumes.dataDir(volumeId))
  return storage.snapshots.create(id, async (dir) => {
    const version = await versionForCopy(storage, volumeId)
    const takenAt = await copyData(storage, storage.volumes.dataDir(volumeId), dir)
    return { volumeId, sizeBytes, takenAt, version }
  })
}

function describe(snapshotId: string, facts: LocalVolumeSnapshotRecord): csi.Snapshot {
  const { volumeId: sourceVolumeId, sizeBytes, takenAt } = facts
  const creationTime = {
    seconds: Math.floor(takenAt / 1000),
    nanos: Math.floor(takenAt % 1000) * 1e6,
  }
  return { snapshotId, sourceVolumeId, sizeBytes, creationTime, readyToUse: true }
}
