import { DiskError, type MemberDataDisk } from '../../../base/index.ts'
import type { MemberDeps } from '../options.ts'

const MIB = 1024 * 1024

interface ReserveFile {
  readonly path: string
  readonly bytes: number
}

/** The reserve: 16 MiB in three files, so that a nearly full disk can still keep a part. */
const RESERVE: readonly ReserveFile[] = [
  { path: 'reserve', bytes: 12 * MIB },
  { path: 'reserve-2', bytes: 3 * MIB },
  { path: 'reserve-3', bytes: MIB },
]
const RESERVE_BYTES = 16 * MIB
/** A file of the reserve is created only if this many times its size is free. */
const AMPLE = 4
/** The headroom: the space beside the reserve that puts must leave. */
const HEADROOM_BYTES = 64 * MIB
/**
 * On a disk that may fill up, files hold the headroom, as etcd allocates its log in advance.
 * Another program can then take nearly all free space, and puts still go on.
 */
const HEADROOM: readonly ReserveFile[] = [4, 5, 6, 7].map((number) => {
  return { path: `reserve-${number}`, bytes: HEADROOM_BYTES / 4 }
})
/** The free space above which such a file is created, and below which it is removed. */
const HOLD_FROM_BYTES = 80 * MIB
const RELEASE_BELOW_BYTES = 48 * MIB
/** The disk is low below `LOW_BYTES`, and stays low until `BACK_BYTES` are free. */
const LOW_BYTES = HEADROOM_BYTES + RESERVE_BYTES
const BACK_BYTES = LOW_BYTES + 8 * MIB
/** Short-lived members skip the reserve, unless the disk may fill up within that time. */
const SETTLED_LOOKS = 20
const PLENTY_BYTES = 2 * 1024 * MIB

/**
 * Tracks a disk's free space. The last of it is kept for work that frees space: deletes,
 * compactions and their log entries. Other programs ignore that limit, so files hold that space.
 * The headroom is released as the disk fills, and the reserve only when a write has failed.
 */
export class DiskSpace {
  /** How many bytes must be freed before the disk is no longer low. */
  lacksBytes = 0
  /** Whether the disk is far from full. */
  isAmple = true
  readonly #disk: MemberDataDisk
  readonly #held = new Set<ReserveFile>()
  #looks = 0

  constructor(disk: MemberDataDisk) {
    this.#disk = disk
  }

  get isLow(): boolean {
    return this.lacksBytes > 0
  }

  /** Measures the free space. The caller repeats this periodically. */
  async look(): Promise<void> {
    let free = await this.#disk.freeBytes()
    this.#looks += 1
    if (this.#looks >= SETTLED_LOOKS || free < PLENTY_BYTES) free = await this.#holdReserve(free)
    if (free < PLENTY_BYTES) free = await this.#adjustHeadroom(free)
    // The files do not change this sum.
    const room = free + this.#heldBytes(RESERVE) + this.#heldBytes(HEADROOM)
    this.isAmple = room >= PLENTY_BYTES
    this.lacksBytes = room < (this.isLow ? BACK_BYTES : LOW_BYTES) ? BACK_BYTES - room : 0
  }

  /** Whether the headroom is whole. It measures afresh, since one write may have taken it. */
  async hasRoom(): Promise<boolean> {
    const free = await this.#disk.freeBytes()
    // The files alone are no room: a write fails before the next look releases them.
    if (this.isLow || free < RESERVE_BYTES) return false
    return free + this.#heldBytes(HEADROOM) >= HEADROOM_BYTES
  }

  /** Returns the free space that is left. */
  async #holdReserve(freeBytes: number): Promise<number> {
    let free = freeBytes
    for (const file of RESERVE) {
      if (!(await this.#holds(file)) && free >= AMPLE * file.bytes) free = await this.#create(file)
    }
    return free
  }

  /** Returns the free space that is left. */
  async #adjustHeadroom(freeBytes: number): Promise<number> {
    let free = freeBytes
    for (const file of HEADROOM) {
      const isHeld = await this.#holds(file)
      if (isHeld && free < RELEASE_BELOW_BYTES) free += await this.#release(file)
      else if (!isHeld && free >= HOLD_FROM_BYTES) free = await this.#create(file)
    }
    return free
  }

  /** An earlier run may have left the file. */
  async #holds(file: ReserveFile): Promise<boolean> {
    if (!this.#held.has(file) && (await this.#disk.exists(file.path))) this.#held.add(file)
    return this.#held.has(file)
  }

  /** Returns the free space afterwards. Another program may have taken some of it meanwhile. */
  async #create(file: ReserveFile): Promise<number> {
    await this.#disk.writeFile(file.path, new Uint8Array(file.bytes))
    this.#held.add(file)
    return this.#disk.freeBytes()
  }

  async #release(file: ReserveFile): Promise<number> {
    await this.#disk.remove(file.path)
    this.#held.delete(file)
    return file.bytes
  }

  #heldBytes(files: readonly ReserveFile[]): number {
    return files.reduce((sum, file) => sum + (this.#held.has(file) ? file.bytes : 0), 0)
  }
}

/** The devices that a member writes to; each has its own reserve. */
export function devicesOf({
  disk,
  logDevice,
}: Pick<MemberDeps, 'disk' | 'logDevice'>): readonly MemberDataDisk[] {
  return logDevice === undefined ? [disk] : [disk, logDevice]
}

/** Releases the files that a nearly full disk needs. Called before any store is opened. */
export async function useReserve(disk: MemberDataDisk): Promise<void> {
  const free = await disk.freeBytes()
  if (free < RELEASE_BELOW_BYTES) for (const { path } of HEADROOM) await disk.remove(path)
  if (free < RESERVE_BYTES) for (const { path } of RESERVE) await disk.remove(path)
}

/** Whether a write failed because the disk is full. */
export function isNoSpace(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code === 'noSpace'
}
