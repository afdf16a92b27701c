import { mkdir, readdir, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncFolder, removeFolders } from '../../../os/index.ts'
import { errorText, KeyedLock, type Clock, type Log } from '../../../base/index.ts'
import type { VolumeVersion } from '../../api/objects/volume-version.ts'
import { CsiError } from '../../csi-protocol/driver.ts'
import { VolumeFolderStore } from './volume-folder-store.ts'
import { PodCgroupFreezer } from './pod-cgroup-freezer.ts'
import { FROZEN_FILE, type VolumePoolFlags } from './names.ts'
import { BtrfsVolumePool } from './pool/btrfs-volume-pool.ts'

/** A caller that times out calls again, while a long copy still holds the lock. */
const WAITING_MAX = 64

/** The record of a volume. It was filled from at most one of the two sources. */
export interface LocalVolumeRecord {
  readonly capacityBytes: number
  readonly fromSnapshot?: string | undefined
  readonly fromVolume?: string | undefined
  /** Undefined until the node has seen the volume's placement. */
  readonly epoch?: string | undefined
  /** The epochs that this one has replaced. Keelson 0.4 did not write them. */
  readonly past?: readonly string[] | undefined
  /** Of the last copy of a plain volume. In the pool, the snapshots count instead. */
  readonly position?: number | undefined
  /** Only of a replica that a restore has set aside: what it had. */
  readonly replica?: { readonly version: VolumeVersion | undefined; readonly time: number }
}

/** The record of a snapshot. */
export interface LocalVolumeSnapshotRecord {
  readonly volumeId: string
  /** The capacity that the volume had. */
  readonly sizeBytes: number
  /** Unix milliseconds. */
  readonly takenAt: number
  readonly version?: VolumeVersion | undefined
}

/** The record of staged files. */
export interface StagedVolumeRestoreRecord {
  /** Names the restore. */
  readonly token: string
  readonly capacityBytes: number
  /** Of the backup or the snapshot that they come from. */
  readonly version?: VolumeVersion | undefined
}

/** Options of {@link openStorage}. */
export interface LocalVolumeStorageOptions {
  readonly nodeName: string
  readonly dir: string
  readonly deps: { readonly clock: Clock; readonly log: Log }
  readonly flags?: VolumePoolFlags
}

/** What the driver's methods share. `dir` has no symbolic link, as in the mount table. */
export interface LocalVolumeStorage extends LocalVolumeStorageOptions {
  readonly volumes: VolumeFolderStore<LocalVolumeRecord>
  readonly snapshots: VolumeFolderStore<LocalVolumeSnapshotRecord>
  readonly staged: VolumeFolderStore<StagedVolumeRestoreRecord>
  readonly pool: BtrfsVolumePool
  readonly locks: KeyedLock
  readonly freezer: PodCgroupFreezer
  /** The runners of placements. Two may have one handle, if a user has bound its files anew. */
  readonly runners: Set<{ readonly handle: string; readonly mayMount: () => boolean }>
}

/** Creates the driver's folders, and undoes what a killed process has left half done. */
export async function openStorage(options: LocalVolumeStorageOptions): Promise<LocalVolumeStorage> {
  const { nodeName, deps } = options
  // Only root may pass these, because the folders of volumes are open to every user.
  for (const name of ['volumes', 'snapshots', 'scratch']) {
    await mkdir(join(options.dir, name), { recursive: true, mode: 0o700 })
  }
  const dir = await realpath(options.dir)
  const freezer = new PodCgroupFreezer(deps.clock, join(dir, FROZEN_FILE))
  freezer.thaw()
  for (const made of [dir, dirname(dir), dirname(dirname(dir))]) await syncFolder(made)
  const scratch = join(dir, 'scratch')
  const garbage = (await readdir(scratch)).map((name) => join(scratch, name))
  removeFolders(garbage).catch((error: unknown) => {
    deps.log.warn('cannot remove unfinished volumes and snapshots', { error: errorText(error) })
  })
  const pool = new BtrfsVolumePool(dir, options.flags)
  const volumes = new VolumeFolderStore<LocalVolumeRecord>(dir, pool, 'volumes')
  const snapshots = new VolumeFolderStore<LocalVolumeSnapshotRecord>(dir, pool, 'snapshots')
  const staged = new VolumeFolderStore<StagedVolumeRestoreRecord>(dir, pool, 'staged')
  return {
    nodeName,
    dir,
    deps,
    volumes,
    snapshots,
    staged,
    pool,
    locks: new KeyedLock(),
    freezer,
    runners: new Set(),
  }
}

const opened = new WeakMap<LocalVolumeStorageOptions['deps'], Promise<LocalVolumeStorage>>()

/** The one storage of an agent, so that its driver and its backups share the locks. */
export function sharedStorage(options: LocalVolumeStorageOptions): Promise<LocalVolumeStorage> {
  const storage = opened.getOrInsertComputed(options.deps, () => openStorage(options))
  storage.catch(() => opened.delete(options.deps))
  return storage
}

/** The record of a volume that must exist. */
export async function existingVolume(
  storage: LocalVolumeStorage,
  id: string,
): Promise<LocalVolumeRecord> {
  const facts = await storage.volumes.get(id)
  if (facts !== undefined) return facts
  throw new CsiError('NotFound', `there is no volume "${id}" on the node ${storage.nodeName}`)
}

/** Runs `work` while no other operation uses these volumes and snapshots. */
export function exclusively<Result>(
  { locks }: LocalVolumeStorage,
  ids: { readonly volumes?: readonly string[]; readonly snapshot?: string | undefined },
  work: () => Promise<Result>,
): Promise<Result> {
  const keys = (ids.volumes ?? []).map((id) => `the volume ${id}`)
  if (ids.snapshot !== undefined) keys.push(`the snapshot ${ids.snapshot}`)
  if (keys.every((key) => locks.pending(key) < WAITING_MAX)) return locks.hold(keys, work)
  return Promise.reject(new CsiError('Aborted', `an operation is pending on ${keys.join(' or ')}`))
}
