import { CsiError } from '../../csi-protocol/driver.ts'
import type * as csi from '../../csi-protocol/generated/messages.ts'
import { isWithin, readMountTable, runProgram } from '../../../os/index.ts'
import { asksForCopy, capacityFor, pageOf, required, unsupported } from './checks.ts'
import { copyData } from './copying.ts'
import { idOf, makeEmptyData } from './volume-folder-store.ts'
import { mountsOf } from './mounts.ts'
import { isPooled, NODE_KEY } from './names.ts'
import { limitNewFiles, originOfFiles, type SourceVolumeQuotaCharge } from './pool/limits.ts'
import { limitSubvolume, quotaOf } from './pool/subvolumes.ts'
import { existingSnapshot } from './snapshots.ts'
import {
  exclusively,
  existingVolume,
  type LocalVolumeStorage,
  type LocalVolumeRecord,
} from './storage.ts'

type LocalVolumeContentSource = Pick<LocalVolumeRecord, 'fromSnapshot' | 'fromVolume'>

/** Creates a volume that is empty, or a copy of a snapshot or a volume of this node. */
export async function createVolume(
  storage: LocalVolumeStorage,
  request: csi.CreateVolumeRequest,
): Promise<csi.CreateVolumeResponse> {
  const id = idOf(required(request.name, 'name'), asksForCopy(request.parameters))
  checkCreation(request, storage.nodeName)
  const { snapshot, volume } = request.volumeContentSource ?? {}
  const source = {
    fromSnapshot: snapshot && required(snapshot.snapshotId, 'snapshot_id'),
    fromVolume: volume && required(volume.volumeId, 'volume_id'),
  }
  const volumes = source.fromVolume === undefined ? [id] : [id, source.fromVolume]
  return exclusively(storage, { volumes, snapshot: source.fromSnapshot }, async () => {
    const known = await storage.volumes.get(id)
    if (known !== undefined && !satisfies(known, source, request.capacityRange)) {
      throw new CsiError('AlreadyExists', `the volume "${id}" has another capacity or source`)
    }
    const facts = known ?? (await make(storage, id, source, request.capacityRange))
    return { volume: describe(storage, id, facts) }
  })
}

/** Deletes a volume that nothing has mounted. Its snapshots stay. */
export async function deleteVolume(
  storage: LocalVolumeStorage,
  request: csi.DeleteVolumeRequest,
): Promise<csi.DeleteVolumeResponse> {
  const id = required(request.volumeId, 'volume_id')
  await exclusively(storage, { volumes: [id] }, async () => {
    const facts = await storage.volumes.get(id)
    if (facts === undefined) return
    const dir = storage.volumes.dataDir(id)
    const table = readMountTable()
    const mount = mountsOf(table, dir)[0] ?? table.find(({ point }) => isWithin(point, dir))
    if (mount !== undefined) {
      throw new CsiError('FailedPrecondition', `the volume "${id}" is in use at ${mount.point}`)
    }
    await storage.volumes.remove(id)
    if (isPooled(id) && facts.epoch === undefined) await storage.pool.release(id)
  })
  return {}
}

/** Records a larger capacity. Only the pool enforces it. */
export async function expandVolume(
  storage: LocalVolumeStorage,
  request: csi.ControllerExpandVolumeRequest,
): Promise<csi.ControllerExpandVolumeResponse> {
  const id = required(request.volumeId, 'volume_id')
  const range = required(request.capacityRange, 'capacity_range')
  return exclusively(storage, { volumes: [id] }, async () => {
    const facts = await existingVolume(storage, id)
    const capacityBytes = capacityFor(range, facts.capacityBytes)
    if (capacityBytes > facts.capacityBytes) {
      if (isPooled(id)) {
        await storage.pool.reserve(id, capacityBytes)
        const dir = storage.volumes.dataDir(id)
        // A failover may have left a higher limit.
        const { limitBytes } = await quotaOf(dir)
        if (limitBytes < capacityBytes || limitBytes === Infinity)
          await limitSubvolume(dir, capacityBytes)
        await runProgram(['sync', '-f', storage.pool.dir])
      }
      await storage.volumes.update(id, { ...facts, capacityBytes })
    }
    return { capacityBytes, nodeExpansionRequired: false }
  })
}

/** Confirms the capabilities of a volume, or says which it lacks. */
export async function validateCapabilities(
  storage: LocalVolumeStorage,
  request: csi.ValidateVolumeCapabilitiesRequest,
): Promise<csi.ValidateVolumeCapabilitiesResponse> {
  const volumeCapabilities = required(request.volumeCapabilities, 'volume_capabilities')
  await existingVolume(storage, required(request.volumeId, 'volume_id'))
  const message = unsupported(volumeCapabilities)
  return message === undefined ? { confirmed: { volumeCapabilities } } : { message }
}

/** Lists the volumes of this node. */
export async function listVolumes(
  storage: LocalVolumeStorage,
  request: csi.ListVolumesRequest,
): Promise<csi.ListVolumesResponse> {
  const { page, nextToken } = pageOf(await storage.volumes.list(), request)
  return {
    entries: page.map(([id, facts]) => ({ volume: describe(storage, id, facts) })),
    nextToken,
  }
}

function checkCreation(request: csi.CreateVolumeRequest, nodeName: string): void {
  const problem = unsupported(required(request.volumeCapabilities, 'volume_capabilities'))
  if (problem !== undefined) throw new CsiError('InvalidArgument', problem)
  const { requisite = [] } = request.accessibilityRequirements ?? {}
  if (
    requisite.length > 0 &&
    requisite.every(({ segments }) => segments?.[NODE_KEY] !== nodeName)
  ) {
    throw new CsiError('ResourceExhausted', `the required topology lacks the node ${nodeName}`)
  }
}

function satisfies(
  facts: LocalVolumeRecord,
  source: LocalVolumeContentSource,
  range: csi.CapacityRange = {},
): boolean {
  const { capacityBytes: bytes, fromSnapshot, fromVolume } = facts
  const fits = bytes >= (range.requiredBytes ?? 0) && bytes <= (range.limitBytes || Infinity)
  return fits && fromSnapshot === source.fromSnapshot && fromVolume === source.fromVolume
}

async function make(
  storage: LocalVolumeStorage,
  id: string,
  source: LocalVolumeContentSource,
  range: csi.CapacityRange | undefined,
): Promise<LocalVolumeRecord> {
  const origin = await originOf(storage, source)
  const capacityBytes = capacityFor(range, origin?.bytes)
  return addVolume(storage, id, { capacityBytes, ...source }, async (dir) => {
    if (origin === undefined) return makeEmptyData(storage.pool, dir)
    await copyData(storage, origin.dir, dir)
    const isLimited = source.fromVolume !== undefined && isPooled(source.fromVolume)
    return isLimited ? originOfFiles(storage.pool, origin.dir, origin.bytes) : undefined
  })
}

/** Makes a volume with the files that `fill` creates durably. The caller holds its lock. */
export async function addVolume(
  { pool, volumes }: LocalVolumeStorage,
  id: string,
  facts: LocalVolumeRecord,
  fill: (dir: string) => Promise<SourceVolumeQuotaCharge | void>,
): Promise<LocalVolumeRecord> {
  if (isPooled(id)) await pool.reserve(id, facts.capacityBytes)
  return volumes.create(id, async (dir) => {
    try {
      const origin = await fill(dir)
      if (isPooled(id))
        await limitNewFiles(pool, { name: id, dir }, facts.capacityBytes, origin ?? {})
    } catch (error) {
      if (isPooled(id)) await pool.release(id)
      throw error
    }
    return facts
  })
}

async function originOf(
  storage: LocalVolumeStorage,
  { fromSnapshot, fromVolume }: LocalVolumeContentSource,
): Promise<{ readonly dir: string; readonly bytes: number } | undefined> {
  if (fromSnapshot !== undefined) {
    const { sizeBytes } = await existingSnapshot(storage, fromSnapshot)
    return { dir: storage.snapshots.dataDir(fromSnapshot), bytes: sizeBytes }
  }
  if (fromVolume === undefined) return undefined
  const { capacityBytes } = await existingVolume(storage, fromVolume)
  return { dir: storage.volumes.dataDir(fromVolume), bytes: capacityBytes }
}

function describe(
  { nodeName }: LocalVolumeStorage,
  volumeId: string,
  facts: LocalVolumeRecord,
): csi.Volume {
  const { capacityBytes, fromSnapshot: snapshotId, fromVolume } = facts
  const accessibleTopology = [{ segments: { [NODE_KEY]: nodeName } }]
  const volume = { volumeId, capacityBytes, accessibleTopology }
  if (snapshotId !== undefined) return { ...volume, contentSource: { snapshot: { snapshotId } } }
  if (fromVolume === undefined) return volume
  return { ...volume, contentSource: { volume: { volumeId: fromVolume } } }
}
