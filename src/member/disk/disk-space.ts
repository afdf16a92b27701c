import { DiskError, type Disk } from '../../base/index.ts'
import type { World } from '../options.ts'

const MIB = 1024 * 1024
/** The reserve: files of 16 MiB in all, so that a disk with little room can at least keep some. */
const PIECES = [
  { path: 'reserve', bytes: 12 * MIB },
  { path: 'reserve-2', bytes: 3 * MIB },
  { path: 'reserve-3', bytes: MIB },
] as const
const RESERVE_BYTES = 16 * MIB
/** A piece is kept back where there is so many times as much room. */
const AMPLE = 4
/** With less room than this nothing grows any more, until there is so much more again. */
const LOW_BYTES = 64 * MIB + RESERVE_BYTES
const BACK_BYTES = LOW_BYTES + 8 * MIB
/** A member that lives for moments is not worth a reserve, unless the disk may be full by then. */
const SETTLED_LOOKS = 20
const PLENTY_BYTES = 2 * 1024 * MIB

/**
 * How much room the disk has. The last of it is for what makes room: deletes, compactions, and the
 * log that they go through. Since other programs do not keep to that, files hold some of it: who
 * finds the disk full at a start removes them, and can serve again.
 */
export class DiskSpace {
  /** So much more room it takes not to be low any more. */
  lacksBytes = 0
  readonly #disk: Disk
  readonly #kept = new Set<(typeof PIECES)[number]>()
  #looks = 0

  constructor(disk: Disk) {
    this.#disk = disk
  }

  get isLow(): boolean {
    return this.lacksBytes > 0
  }

  /** To be called now and then. */
  async look(): Promise<void> {
    let room = await this.#disk.freeBytes()
    this.#looks += 1
    if (this.#looks >= SETTLED_LOOKS || room < PLENTY_BYTES) room = await this.#keepBack(room)
    this.lacksBytes = room < (this.isLow ? BACK_BYTES : LOW_BYTES) ? BACK_BYTES - room : 0
  }

  /** Answers the room with the reserve in it: so it is the same before and after that is taken. */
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

/** What a member writes to; each has its own reserve. */
export function devicesOf({ disk, logDevice }: Pick<World, 'disk' | 'logDevice'>): readonly Disk[] {
  return logDevice === undefined ? [disk] : [disk, logDevice]
}

/** Before anything is opened: gives the reserve back where it is needed. */
export async function useReserve(disk: Disk): Promise<void> {
  if ((await disk.freeBytes()) >= RESERVE_BYTES) return
  for (const { path } of PIECES) await disk.remove(path)
}

/** Whether a write failed because the disk is full. */
export function isNoSpace(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code === 'noSpace'
}
