import { errorText, sleep, type MemberDataDisk, type DiskError } from '../../../base/index.ts'
import { MemberError } from '../api.ts'
import { devicesOf, useReserve } from '../disk/disk-space.ts'
import { LIMITS } from '../limits.ts'
import type { MemberDeps } from '../options.ts'
import type { Proposals } from './proposals.ts'
import type { RaftLoop } from './raft-loop.ts'

/** A restart needs at least this much free space, the size of the smallest reserve file. */
const START_BYTES = 1024 * 1024

export interface FullDiskHandlerHost {
  readonly loop: Pick<RaftLoop, 'status' | 'writer'>
  readonly proposals: Pick<Proposals, 'failAll'>
  /** Whether a quorum can go on without this member. */
  othersHaveRoom(): Promise<boolean>
  /** Stops the member. Its next start reopens the stores. */
  end(error: DiskError): void
}

/**
 * Keeps a member serving reads after its disk has filled up. A store that failed a write accepts no
 * more until it is reopened, and reopening needs space. The member stops for a restart in two
 * cases: space is free on two consecutive checks (another program may take it again at once), or
 * the cluster can go on without it, so that other members serve its clients better.
 */
export class FullDiskHandler {
  /** The error of the first failed write. */
  error: DiskError | undefined
  readonly #deps: MemberDeps
  readonly #host: FullDiskHandlerHost
  #isHalted = false

  constructor(deps: MemberDeps, host: FullDiskHandlerHost) {
    this.#deps = deps
    this.#host = host
  }

  /** Handles a write that failed for lack of space. */
  handleNoSpace(error: DiskError): void {
    const { loop, proposals } = this.#host
    // Their outcome is unknown: the entries may be on this disk, or may reach other members.
    if (loop.writer.stopped) proposals.failAll(new MemberError('timeout', error.message))
    if (this.error !== undefined) return
    this.error = error
    const text = 'the disk is full: this member is read-only until space is freed'
    this.#deps.log.error(text, { error: error.message })
    void this.#outlast().then(() => this.#host.end(error))
  }

  /** Stops checking for space. */
  halt(): void {
    this.#isHalted = true
  }

  async #outlast(): Promise<void> {
    let hadRoom = false
    let stuckAt = -1
    while (!this.#isHalted) {
      if (await this.#host.othersHaveRoom()) return
      const hasRoom = await this.#hasRoom()
      const { applied, commit } = this.#host.loop.status
      if ((hasRoom && hadRoom) || applied === stuckAt) return
      hadRoom = hasRoom
      stuckAt = commit > applied ? applied : -1
      await sleep(this.#deps.clock, LIMITS.upkeepMs)
    }
  }

  async #hasRoom(): Promise<boolean> {
    try {
      const rooms = await Promise.all(devicesOf(this.#deps).map(roomOn))
      return rooms.every((room) => room >= START_BYTES)
    } catch (error) {
      this.#deps.log.debug('failed to free disk space', { error: errorText(error) })
      return false
    }
  }
}

async function roomOn(device: MemberDataDisk): Promise<number> {
  await useReserve(device)
  return device.freeBytes()
}
