// The sets of a volume's files that a node has.
import { stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { ifExists } from '../../../../os/index.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { isId } from '../volume-folder-store.ts'
import { isPooled } from '../names.ts'
import { listRecords, type LastActedVolumePlacement } from '../node/placement-record.ts'
import { isHistory, pointsOf } from '../pool/btrfs-volume-snapshots.ts'
import type { LocalVolumeStorage } from '../storage.ts'
import { versionOfFacts } from '../versions.ts'
import type { NodeRestorePoint, NodeRestorePointRef } from './requests.ts'

/** A point, and the folder of its files. */
export interface FoundRestorePoint {
  readonly point: NodeRestorePoint
  readonly dir: string
}

/** The points of some volumes, and of those that the node has last known as a claim's. */
export async function listNodePoints(
  storage: LocalVolumeStorage,
  volumes: readonly string[],
  claim: string,
): Promise<readonly NodeRestorePoint[]> {
  const points: NodeRestorePoint[] = []
  const records = claim === '' ? [] : await listRecords(storage)
  for (const { volume, ...recorded } of volumesAskedFor(records, volumes, claim)) {
    const found = await pointsOfVolume(storage, volume)
    points.push(...found.map(({ point }) => ({ ...point, ...recorded })))
  }
  return points
}

/** The volumes whose points a request means, each with what the node has recorded of it. */
export function volumesAskedFor(
  records: readonly LastActedVolumePlacement[],
  volumes: readonly string[],
  claim: string,
): readonly Pick<NodeRestorePoint, 'volume' | 'ancestors' | 'isClaimed'>[] {
  // The record of an agent of Keelson 0.5 has no binding.
  const own = records.filter(
    (one) => (one.binding?.claim ?? (one.claim && keyOf(one.claim))) === claim,
  )
  return [...new Set([...volumes, ...own.map(({ handle }) => handle)])].map((volume) => {
    const record = own.find(({ handle }) => handle === volume)
    return { volume, ancestors: record?.descent?.ancestors, isClaimed: record?.claim !== undefined }
  })
}

/** Whether the node has the files of a volume, or a replica of them. */
export async function hasData(storage: LocalVolumeStorage, volume: string): Promise<boolean> {
  const all = await pointsOfVolume(storage, volume)
  return all.some(({ point }) => point.kind === 'files' || point.kind === 'replica')
}

/** A caller's names are only compared with those on the disk, so they never become a path. */
export async function findPoint(
  storage: LocalVolumeStorage,
  address: NodeRestorePointRef,
): Promise<FoundRestorePoint> {
  const all = await pointsOfVolume(storage, address.volume)
  const found = all.find(({ point }) => point.kind === address.kind && point.name === address.name)
  if (found !== undefined) return found
  throw new Error(`the node ${storage.nodeName} no longer has this restore point`)
}

/** The snapshot that is the node's replica now, whichever it is. */
export async function findReplica(
  storage: LocalVolumeStorage,
  volume: string,
): Promise<FoundRestorePoint> {
  const all = await pointsOfVolume(storage, volume)
  const found = all.find(({ point }) => point.kind === 'replica')
  if (found !== undefined) return found
  throw new Error(`the node ${storage.nodeName} no longer has a replica of this volume`)
}

async function pointsOfVolume(
  storage: LocalVolumeStorage,
  volume: string,
): Promise<readonly FoundRestorePoint[]> {
  if (!isId(volume) || (isPooled(volume) && !(await storage.pool.open()))) return []
  const files = await presentFiles(storage, volume)
  return [
    ...files,
    ...(isPooled(volume) ? await poolSnapshots(storage, volume, files.length === 0) : []),
    ...(await filesAside(storage, volume)),
    ...(await volumeSnapshots(storage, volume)),
  ]
}

async function presentFiles(
  storage: LocalVolumeStorage,
  volume: string,
): Promise<readonly FoundRestorePoint[]> {
  const facts = await storage.volumes.get(volume)
  if (facts === undefined) return []
  const { capacityBytes } = facts
  const time = storage.deps.clock.wallTime()
  const version = versionOfFacts(facts)
  const point = { kind: 'files', volume, time, version, capacityBytes } as const
  return [{ point, dir: storage.volumes.dataDir(volume) }]
}

async function poolSnapshots(
  { pool }: LocalVolumeStorage,
  volume: string,
  isReplica: boolean,
): Promise<readonly FoundRestorePoint[]> {
  const points = pointsOf(pool, volume)
  const newest = isReplica ? await points.newest() : undefined
  const found: FoundRestorePoint[] = []
  for (const one of await points.list()) {
    const { name, time } = one
    const dir = points.pathOf(one)
    const common = { volume, time, version: await points.versionOf(one) }
    if (name === newest?.name) found.push({ point: { ...common, kind: 'replica', name }, dir })
    if (isHistory(one)) found.push({ point: { ...common, kind: 'history', name }, dir })
  }
  return found
}

async function filesAside(
  { volumes }: LocalVolumeStorage,
  volume: string,
): Promise<readonly FoundRestorePoint[]> {
  const found: FoundRestorePoint[] = []
  for (const folder of await volumes.asideOf(volume)) {
    // A power cut can leave the empty folder that the files were about to replace.
    const facts = await volumes.factsIn(folder)
    const stats = await ifExists(stat(folder))
    if (facts === undefined || stats === undefined) continue
    const point = {
      kind: 'aside',
      volume,
      name: basename(folder),
      // Nothing has changed the folder since its rename.
      time: Math.floor(stats.ctimeMs),
      version: versionOfFacts(facts),
      capacityBytes: facts.capacityBytes,
      ...facts.replica,
    } as const
    found.push({ point, dir: join(folder, 'data') })
  }
  return found
}

async function volumeSnapshots(
  { snapshots }: LocalVolumeStorage,
  volume: string,
): Promise<readonly FoundRestorePoint[]> {
  const own = (await snapshots.list()).filter(([, { volumeId }]) => volumeId === volume)
  return own.map(([name, { takenAt: time, sizeBytes: capacityBytes, version }]) => ({
    point: { kind: 'volume-snapshot', volume, name, time, version, capacityBytes },
    dir: snapshots.dataDir(name),
  }))
}
