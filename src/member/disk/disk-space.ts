import { DiskError, type Disk } from '../../base/index.ts'
import type { MemberDeps } from '../options.ts'

const MIB = 1024 * 1024
/** The reserve: 16 MiB in three files, so that a nearly full disk can still keep a part. */
const PIECES = [
  { path: 'reserve', bytes: 12 * MIB },
  { path: 'reserve-2', bytes: 3 * MIB },
  { path: 'reserve-3', bytes: MIB },
] as const
const RESERVE_BYTES = 16 * MIB
/** A reserve file is created only if this many times its size is free. */
const AMPLE = 4
/** The space that is kept free beside the reserve. */
export const FREE_BYTES_MIN: number = 64 * MIB
/** The disk is low below `LOW_BYTES`, and stays low until `BACK_BYTES` are free. */
const LOW_BYTES = FREE_BYTES_MIN + RESERVE_BYTES
const BACK_BYTES = LOW_BYTES + 8 * MIB
/** Short-lived members skip the reserve, unless the disk may fill up within that time. */
const SETTLED_LOOKS = 20
const PLENTY_BYTES = 2 * 1024 * MIB

/**
 * Tracks a disk's free space. The last of it is kept for work that frees space: deletes,
 * compactions and their log entries. Other programs ignore that limit, so reserve files hold a part
 * of it. A start on a full disk removes them, and can serve again.
 */
export class DiskSpace {
  /** How many bytes must be freed before the disk is no longer low. */
  lacksBytes = 0
  /** Whether the disk is far from full. */
  isAmple = true
  readonly #disk: Disk
  readonly #kept = new Set<(typeof PIECES)[number]>()
  #looks = 0

  constructor(disk: Disk) {
    this.#disk = disk
  }

  get isLow(): boolean {
    return this.lacksBytes > 0
  }

  /** Measures the free space. The caller repeats this periodically. */
  async look(): Promise<void> {
    let room = await this.#disk.freeBytes()
    this.#looks += 1
    if (this.#looks >= SETTLED_LOOKS || room < PLENTY_BYTES) room = await this.#keepBack(room)
    this.isAmple = room >= PLENTY_BYTES
    this.lacksBytes = room < (this.isLow ? BACK_BYTES : LOW_BYTES) ? BACK_BYTES - room : 0
  }

  /** Creates the reserve files. Returns the free space including them, which they do not change. */
  async #keepBack(freeBytes: number): Promise<number> {
    let free = freeBytes
    let kept = 0
    for (const piece of PIECES) {
      const { path, bytes } = piece
      if (!this.#kept.has(piece) && !(await this.#disk.exists(path))) {
        if (free < AMPLE * bytes) continue
        await this.#disk.writeFile(path, new Uint8Array(bytes))
        free -= bytes
      }
      this.#kept.add(piece)
      kept += bytes
    }
    return free + kept
  }
}

/** The devices that a member writes to; each has its own reserve. */
export function devicesOf({
  disk,
  logDevice,
}: Pick<MemberDeps, 'disk' | 'logDevice'>): readonly Disk[] {
  return logDevice === undefined ? [disk] : [disk, logDevice]
}

/** Removes the reserve files if the disk is full. Called before any store is opened. */
export async function useReserve(disk: Disk): Promise<void> {
  if ((await disk.freeBytes()) >= RESERVE_BYTES) return
  for (const { path } of PIECES) await disk.remove(path)
}

/** Whether a write failed because the disk is full. */
export function isNoSpace(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code === 'noSpace'
}
