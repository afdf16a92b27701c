import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readlink, rm, rmdir, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { ifExists, syncFolder, removeFolders } from '../../../../os/index.ts'
import { newestOf, parseVersion, versionText } from '../../../api/objects/volume-version.ts'
import type { VolumeEpochLineage, VolumeVersion } from '../../../api/objects/volume-version.ts'
import { clear, type BtrfsVolumePool } from './btrfs-volume-pool.ts'
import { deleteSubvolumes } from './subvolumes.ts'

const ROOM_LINK = 'room'
const NAME = /^(\d{1,15})-(\d{1,15})-[0-9a-f]{8}-(history|undo|transfer)$/

/** A read-only snapshot. It has the same name on each node. */
export interface BtrfsSnapshot {
  readonly name: string
  /** Orders the snapshots, which times cannot, since a clock may be set. */
  readonly serial: number
  readonly time: number
  /** `undo` has what a rewind displaced. A `transfer` is only the base of the next transfer. */
  readonly kind: 'history' | 'undo' | 'transfer'
}

/** Whether a rewind can choose a snapshot. */
export function isHistory(point: BtrfsSnapshot | undefined): boolean {
  return point !== undefined && point.kind !== 'transfer'
}

/** Undefined for anything but the name of a snapshot. */
export function parsePoint(name: unknown): BtrfsSnapshot | undefined {
  const [whole, serial, time, kind] = (typeof name === 'string' && NAME.exec(name)) || []
  if (whole === undefined) return undefined
  return {
    name: whole,
    serial: Number(serial),
    time: Number(time),
    kind: kind as BtrfsSnapshot['kind'],
  }
}

/** The snapshots that a pool has of a volume. */
export function pointsOf(pool: BtrfsVolumePool, id: string): BtrfsVolumeSnapshots {
  return new BtrfsVolumeSnapshots(join(pool.dir, 'points', id))
}

/**
 * The snapshots of one volume. One counts only when it has a mark beside the folder that streams
 * can write, because btrfs calls a received snapshot complete before its data is on disk.
 */
export class BtrfsVolumeSnapshots {
  readonly filesDir: string
  readonly #dir: string
  readonly #marksDir: string
  /** Has a link for each snapshot, whose target is its version. A link needs no sync of its own. */
  readonly #versionsDir: string
  readonly #versions = new Map<string, VolumeVersion | undefined>()

  constructor(dir: string) {
    this.#dir = dir
    this.filesDir = join(dir, 'files')
    this.#marksDir = join(dir, 'complete')
    this.#versionsDir = join(dir, 'versions')
  }

  pathOf({ name }: Pick<BtrfsSnapshot, 'name'>): string {
    return join(this.filesDir, name)
  }

  /** The oldest first. */
  async list(): Promise<readonly BtrfsSnapshot[]> {
    const names = (await ifExists(readdir(this.#marksDir))) ?? []
    return names.flatMap((name) => parsePoint(name) ?? []).toSorted((a, b) => a.serial - b.serial)
  }

  /** Undefined for a snapshot that Keelson 0.4 has taken or received. */
  async versionOf({ name }: BtrfsSnapshot): Promise<VolumeVersion | undefined> {
    if (!this.#versions.has(name)) {
      this.#versions.set(
        name,
        parseVersion(await ifExists(readlink(join(this.#versionsDir, name)))),
      )
    }
    return this.#versions.get(name)
  }

  /** A former primary may have snapshots of its own epoch with higher serials than this one. */
  async newest(): Promise<BtrfsSnapshot | undefined> {
    const lastByEpoch = new Map<
      unknown,
      { point: BtrfsSnapshot; version: VolumeVersion | undefined }
    >()
    for (const point of await this.list()) {
      const version = await this.versionOf(point)
      lastByEpoch.delete(version?.epoch)
      lastByEpoch.set(version?.epoch, { point, version })
    }
    return newestOf([...lastByEpoch.values()]).at(-1)?.point
  }

  /** The snapshot's serial is its position in the lineage. */
  async take(
    { time, kind }: Pick<BtrfsSnapshot, 'time' | 'kind'>,
    lineage: VolumeEpochLineage | undefined,
    make: (path: string) => Promise<unknown>,
  ): Promise<BtrfsSnapshot> {
    const serial = ((await this.list()).at(-1)?.serial ?? 0) + 1
    const name = `${serial}-${Math.round(time)}-${randomBytes(4).toString('hex')}-${kind}`
    const point = { name, serial, time, kind }
    const version = lineage && { ...lineage, position: serial }
    await this.add(point, version, () => make(this.pathOf(point)))
    return point
  }

  /** `make` creates the snapshot durably. Calls must take turns. */
  async add(
    { name }: BtrfsSnapshot,
    version: VolumeVersion | undefined,
    make: () => Promise<unknown>,
  ): Promise<void> {
    for (const dir of [this.filesDir, this.#marksDir, this.#versionsDir])
      await mkdir(dir, { recursive: true })
    const marked = await readdir(this.#marksDir)
    const partial = (await readdir(this.filesDir)).filter((one) => !marked.includes(one))
    const paths = partial.map((one) => this.pathOf({ name: one }))
    await deleteSubvolumes(paths)
    await removeFolders(paths)
    for (const one of await readdir(this.#versionsDir)) {
      if (marked.includes(one)) continue
      await rm(join(this.#versionsDir, one))
      this.#versions.delete(one)
    }
    if (version !== undefined) await symlink(versionText(version), join(this.#versionsDir, name))
    await make()
    await mkdir(join(this.#marksDir, name))
    await syncFolder(this.#marksDir)
  }

  /** The room that the primary had left at the last transfer. Keelson 0.4 does not tell it. */
  async primaryRoom(): Promise<number | undefined> {
    const text = await ifExists(readlink(join(this.#dir, ROOM_LINK)))
    return text === undefined ? undefined : Number(text)
  }

  async setPrimaryRoom(bytes: unknown): Promise<void> {
    await rm(join(this.#dir, ROOM_LINK), { force: true })
    if (Number.isSafeInteger(bytes)) await symlink(String(bytes), join(this.#dir, ROOM_LINK))
  }

  async drop(points: readonly BtrfsSnapshot[]): Promise<void> {
    for (const { name } of points) await ifExists(rmdir(join(this.#marksDir, name)))
    await deleteSubvolumes(points.map((point) => this.pathOf(point)))
  }

  async dropAll(): Promise<void> {
    if (!existsSync(this.#dir)) return
    await rm(this.#marksDir, { recursive: true, force: true })
    await clear(this.#dir)
    await rmdir(this.#dir)
  }
}
