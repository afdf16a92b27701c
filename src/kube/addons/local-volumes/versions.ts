// The versions of the files on a node's disk.
import { LIVE, succeeding } from '../../api/objects/volume-version.ts'
import type { VolumeEpochLineage, VolumeVersion } from '../../api/objects/volume-version.ts'
import { isPooled } from './names.ts'
import { pointsOf } from './pool/btrfs-volume-snapshots.ts'
import { changedIn, takenIn } from './pool/subvolumes.ts'
import { existingVolume, type LocalVolumeStorage, type LocalVolumeRecord } from './storage.ts'

/** Of the files that pods use, or did until they were set aside. Undefined before a first epoch. */
export function versionOfFacts(facts: LocalVolumeRecord | undefined): VolumeVersion | undefined {
  if (facts?.epoch === undefined) return undefined
  const { epoch, past = [] } = facts
  return { epoch, past: past.filter((one) => one !== epoch), position: LIVE }
}

/** The record of files that go on in a new epoch, from a source of this lineage. */
export function factsFor(
  lineage: VolumeEpochLineage,
  capacityBytes: number,
  ...sources: readonly (VolumeEpochLineage | undefined)[]
): LocalVolumeRecord {
  return { capacityBytes, ...succeeding(lineage.epoch, lineage, ...sources) }
}

/** The version of a copy that the caller takes next. The caller holds the volume's lock. */
export async function versionForCopy(
  storage: LocalVolumeStorage,
  id: string,
): Promise<VolumeVersion | undefined> {
  const facts = await existingVolume(storage, id)
  const live = versionOfFacts(facts)
  if (live === undefined) return undefined
  if (isPooled(id)) return { ...live, position: await positionInPool(storage, id) }
  const position = (facts.position ?? 0) + 1
  await storage.volumes.update(id, { ...facts, position })
  return { ...live, position }
}

/**
 * That of the newest snapshot if the files still equal it, and otherwise that of the next one. So a
 * backup is newer than a replica only while it has writes which the replica lacks.
 */
async function positionInPool({ pool, volumes }: LocalVolumeStorage, id: string): Promise<number> {
  const points = pointsOf(pool, id)
  const last = (await points.list()).at(-1)
  if (last === undefined) return 1
  // A later snapshot may have replaced it just now.
  const taken = await takenIn(points.pathOf(last)).catch(() => 0)
  return taken >= (await changedIn(volumes.dataDir(id))) ? last.serial : last.serial + 1
}
