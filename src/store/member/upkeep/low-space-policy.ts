import { EMPTY_BYTES, sleep, timeLimit } from '../../../base/index.ts'
import type { MemberContext } from '../context.ts'
import { devicesOf, DiskSpace } from '../disk/disk-space.ts'
import { LIMITS } from '../limits.ts'

/** The peer call. Its reply is one byte: 1 if the peer has room, and 0 if not. */
const HAS_ROOM = 'disk/hasRoom'
/** With less, a member may have started only on the space of its reserve, and soon fails again. */
const SERVE_BYTES = 32 * 1024 * 1024

/**
 * Decides what this member's lack of disk space means for the cluster. While the other voters that
 * have room are a quorum, it means nothing: the member works until its disk is full, and then
 * leaves its clients to them. Otherwise writes must stop while deletes and compactions still fit.
 */
export class LowSpacePolicy {
  /** The state's device, and then the log's if that is another. */
  readonly devices: readonly DiskSpace[]
  /** Whether, at the last look, this member's disk was low and the quorum needed the member. */
  blocksWrites = false
  readonly #context: MemberContext
  /** The peers whose last answer was that they have room. */
  readonly #withRoom = new Set<bigint>()

  constructor(context: MemberContext) {
    this.#context = context
    this.devices = devicesOf(context.deps).map((device) => new DiskSpace(device))
  }

  /** How many bytes must be freed before no device is low. */
  get lacksBytes(): number {
    return Math.max(...this.devices.map(({ lacksBytes }) => lacksBytes))
  }

  /** Whether all devices are far from full. */
  get isAmple(): boolean {
    return this.devices.every(({ isAmple }) => isAmple)
  }

  /** Measures the free space. The caller repeats this periodically. */
  async look(): Promise<void> {
    const wasLow = this.lacksBytes > 0
    for (const device of this.devices) await device.look()
    const isLow = this.lacksBytes > 0
    if (isLow && !wasLow) {
      this.#context.deps.log.warn('the disk is nearly full', {
        'disk-lacks-bytes': this.lacksBytes,
      })
    }
    this.blocksWrites = isLow && !(await this.othersHaveRoom())
  }

  /** Whether the other voters that are connected and have room are a quorum. */
  async othersHaveRoom(): Promise<boolean> {
    const { storage, transport } = this.#context
    const { voters } = storage.machine.confState
    const answers = await Promise.all(
      transport
        .peers()
        .filter(({ id, upSince }) => voters.includes(id) && upSince !== undefined)
        .map(({ id }) => this.#ask(id)),
    )
    return answers.filter(Boolean).length > voters.length / 2
  }

  /** Resolves when this member has room to serve clients, or the quorum needs it anyway. */
  async untilFitToServe(signal: AbortSignal, onWait: () => void): Promise<void> {
    const { clock, log } = this.#context.deps
    const isUnfit = async () => (await this.#freeBytes()) < SERVE_BYTES && this.othersHaveRoom()
    if (!(await isUnfit())) return
    log.warn('the disk is full: leaving clients to the other members until space is freed')
    onWait()
    do await sleep(clock, LIMITS.upkeepMs, signal)
    while (await isUnfit())
  }

  /** Answers a peer's question; undefined for any other method. */
  answer(method: string): Promise<Uint8Array> | undefined {
    if (method !== HAS_ROOM) return undefined
    return Promise.all(this.devices.map((device) => device.hasRoom())).then((answers) =>
      Uint8Array.of(answers.every(Boolean) ? 1 : 0),
    )
  }

  /** Whether a peer has room. For one that is slow, its last answer holds. */
  async #ask(peer: bigint): Promise<boolean> {
    const { deps, options, transport } = this.#context
    using limit = timeLimit(deps.clock, options.electionMs)
    try {
      const [hasRoom] = await transport.call(peer, HAS_ROOM, EMPTY_BYTES, limit.signal)
      return this.#note(peer, hasRoom === 1)
    } catch {
      return limit.signal.aborted ? this.#withRoom.has(peer) : this.#note(peer, false)
    }
  }

  #note(peer: bigint, hasRoom: boolean): boolean {
    if (hasRoom) this.#withRoom.add(peer)
    else this.#withRoom.delete(peer)
    return hasRoom
  }

  async #freeBytes(): Promise<number> {
    const devices = devicesOf(this.#context.deps)
    return Math.min(...(await Promise.all(devices.map((device) => device.freeBytes()))))
  }
}
