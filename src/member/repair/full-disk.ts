import { errorText, sleep, type Disk, type DiskError } from '../../base/index.ts'
import { MemberError } from '../api.ts'
import { devicesOf, useReserve } from '../disk/disk-space.ts'
import { LIMITS } from '../limits.ts'
import type { World } from '../options.ts'
import type { Proposals } from '../loop/proposals.ts'
import type { RaftLoop } from '../loop/raft-loop.ts'

/** With less room a start is not even tried: it is the least that a reserve gives back. */
const START_BYTES = 1024 * 1024

export interface FullDiskHost {
  readonly loop: Pick<RaftLoop, 'status' | 'writer'>
  readonly proposals: Pick<Proposals, 'failAll'>
  /** Ends the member, whose next start opens its stores anew. */
  end(error: DiskError): void
}

/**
 * A store that has failed to write takes no more until it is opened anew, and that takes room. So
 * the member lives on as on a disk that hangs, and answers reads. It ends when room has come and
 * stayed, which it does not beside a program that takes all there is; or when the others have gone
 * on without it, and serve its clients better.
 */
export class FullDisk {
  /** Of the first write that failed. */
  error: DiskError | undefined
  readonly #world: World
  readonly #host: FullDiskHost
  #isHalted = false

  constructor(world: World, host: FullDiskHost) {
    this.#world = world
    this.#host = host
  }

  /** A write has failed so. */
  met(error: DiskError): void {
    const { loop, proposals } = this.#host
    // Their outcome is not known: the entries may be on this disk, or come to those of others.
    if (loop.writer.stopped) proposals.failAll(new MemberError('timeout', error.message))
    if (this.error !== undefined) return
    this.error = error
    const text = 'the disk is full: this member only reads until there is room'
    this.#world.log.error(text, { error: error.message })
    void this.#outlast().then(() => this.#host.end(error))
  }

  /** The member has ended. */
  halt(): void {
    this.#isHalted = true
  }

  async #outlast(): Promise<void> {
    let hadRoom = false
    let stuckAt = -1
    while (!this.#isHalted) {
      const hasRoom = await this.#hasRoom()
      const { applied, commit } = this.#host.loop.status
      if ((hasRoom && hadRoom) || applied === stuckAt) return
      hadRoom = hasRoom
      stuckAt = commit > applied ? applied : -1
      await sleep(this.#world.clock, LIMITS.upkeepMs)
    }
  }

  async #hasRoom(): Promise<boolean> {
    try {
      const rooms = await Promise.all(devicesOf(this.#world).map(roomOn))
      return rooms.every((room) => room >= START_BYTES)
    } catch (error) {
      this.#world.log.debug('failed to make room', { error: errorText(error) })
      return false
    }
  }
}

async function roomOn(device: Disk): Promise<number> {
  await useReserve(device)
  return device.freeBytes()
}
