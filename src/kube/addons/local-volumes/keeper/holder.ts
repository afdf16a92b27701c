import { backoffMs, type Backoff } from '../../../../base/index.ts'
import { FRESH_MS, type NextEpoch } from '../../../api/objects/volume-placement.ts'
import type { Replication } from '../../../api/objects/volume-placement.ts'
import { problemText, type Duty } from './duty.ts'
import { HolderLease } from './lease.ts'
import type { FileSource, Peer } from '../engines/volume-files.ts'

/** From the start of one transfer of a replicated volume to that of the next. */
const SEND_MS = 4000
const LOOK_MS = 3000
/** The kernel does not announce that one folder's last mount is gone. */
const UNMOUNT_LOOK_MS = 100
const RETRY: Backoff = { firstMs: 300, maxMs: 5000 }
/** Each further try stops the pods again. */
const FINAL_RETRY: Backoff = { firstMs: 10_000, maxMs: 1_800_000 }

/** The duty of the node that has the files. */
export class Holder {
  readonly #duty: Duty
  readonly #peer: Peer | undefined
  #lease: HolderLease | undefined
  /** When the last transfer that succeeded began, by the two clocks. */
  #copied: { readonly at: number; readonly time: number } | undefined
  #sending: { readonly at: number; readonly bytesBefore: number } | undefined
  #sealed: string | undefined
  #failures = 0
  #failedSeals = 0
  #restsUntil = 0

  constructor(duty: Duty) {
    const { placement, parts } = duty
    this.#duty = duty
    this.#peer = placement.spec.receiver ? parts.peerOf(placement, parts.signal) : undefined
  }

  /** Resolves when the duty has ended, and nothing of it touches the disk any more. */
  async run(): Promise<void> {
    const duty = this.#duty
    const { replication } = duty.placement.spec
    await duty.insist(() => this.#settle())
    const loops = [() => this.#keepSending(), () => this.#keepReporting()]
    if (replication !== undefined) {
      const lease = (this.#lease = new HolderLease(duty))
      const isCopyGood = (): boolean => this.#ageMs() <= replication.copyAgeMsMax
      loops.push(() => lease.run(this.#peer, replication.leaseMs, isCopyGood))
      loops.push(() => this.#keepHistory(replication))
    }
    await Promise.allSettled(loops.map((loop) => duty.insist(loop)))
  }

  async withdraw(): Promise<void> {
    await this.#lease?.withdraw()
  }

  /** Resolves when the copy has all that was written before this call, or a transfer has failed. */
  async flush(): Promise<void> {
    const since = this.#duty.parts.clock.now()
    const isBehind = (): boolean => this.#failures === 0 && (this.#copied?.at ?? since) < since
    while (this.#lease !== undefined && isBehind()) {
      this.#duty.wake()
      await this.#duty.pause(UNMOUNT_LOOK_MS)
    }
  }

  async #settle(): Promise<void> {
    const { files } = this.#duty.parts
    const { spec } = this.#duty.placement
    const { has, version } = await this.#duty.survey()
    const stamp = version?.epoch
    const open = (source: FileSource) =>
      files.open(source, { epoch: spec.epoch, past: [] }, spec.capacityBytes)
    const rewind = spec.origin?.rewind
    const isUnwound = rewind !== undefined && stamp === spec.origin?.epoch
    if (has !== 'files' || isUnwound)
      await open(rewind ? { type: 'snapshot', rewind } : { type: 'copy' })
    else if (stamp !== spec.epoch) await open({ type: 'files' })
    const { history } = await files.survey()
    this.#duty.note({ epoch: spec.epoch, has: 'files', history })
  }

  async #keepSending(): Promise<never> {
    const { clock, files } = this.#duty.parts
    for (let dueAt = 0; ;) {
      const { next, replication } = this.#duty.placement.spec
      const isSealing = next !== undefined && next.epoch !== this.#sealed
      const isWanted = replication !== undefined || this.#copied === undefined
      const isResting = clock.now() < this.#restsUntil
      if (isSealing && !isResting && (await files.isUnused())) await this.#seal(next)
      else if (isWanted && !isResting && (!isSealing || clock.now() >= dueAt)) {
        dueAt = clock.now() + SEND_MS
        await this.#send(undefined)
      }
      const waitMs = (this.#failures > 0 ? this.#restsUntil : dueAt) - clock.now()
      const isBusy = this.#duty.placement.spec.next !== undefined
      const isIdle = !isWanted && this.#failures === 0
      await this.#duty.pause(isBusy ? UNMOUNT_LOOK_MS : isIdle ? 60_000 : Math.max(waitMs, 1))
    }
  }

  async #seal({ epoch, rewind }: NextEpoch): Promise<void> {
    const { clock, random, files } = this.#duty.parts
    if (rewind !== undefined) {
      if ((await files.survey()).history?.includes(rewind.to) !== true) return
    } else if (!(await this.#send(epoch))) {
      if (this.#lease !== undefined) return
      this.#copied = undefined
      this.#restsUntil = clock.now() + backoffMs(FINAL_RETRY, ++this.#failedSeals, random)
      return
    }
    this.#sealed = epoch
    this.#duty.note({ sealed: epoch })
  }

  /** Resolves with whether it has succeeded. */
  async #send(finalFor: string | undefined): Promise<boolean> {
    const { clock, random, files, signal } = this.#duty.parts
    const { receiver } = this.#duty.placement.spec
    const began = { at: clock.now(), time: clock.wallTime() }
    if (this.#peer === undefined) return false
    this.#sending = { at: began.at, bytesBefore: this.#peer.sentBytes }
    try {
      await files.send(this.#peer, finalFor, signal)
      this.#copied = began
      this.#failures = 0
      this.#duty.note({ copiedTo: receiver, problem: undefined, unreached: undefined })
    } catch (error) {
      this.#restsUntil = clock.now() + backoffMs(RETRY, ++this.#failures, random)
      // The receiver may learn of its duty a moment after the holder.
      const isOrdinary = this.#failures < 3 && finalFor === undefined
      const problem = isOrdinary ? undefined : problemText(error)
      const unreached = problem && this.#copied === undefined ? receiver : undefined
      this.#duty.note({ copiedTo: undefined, problem, unreached })
    }
    this.#sending = undefined
    return this.#failures === 0
  }

  async #keepReporting(): Promise<never> {
    const duty = this.#duty
    const { clock, files } = duty.parts
    for (; ; await duty.pause(LOOK_MS)) {
      await files.forget?.(duty.placement.spec.next?.rewind?.to)
      const { history } = await duty.survey()
      const isStale = this.#lease !== undefined && this.#ageMs() > FRESH_MS
      const { at = Infinity, bytesBefore = 0 } = this.#sending ?? {}
      const isLong = clock.now() - at > (this.#copied && this.#lease ? FRESH_MS : LOOK_MS / 2)
      duty.note({
        history,
        copiedAt: isStale ? this.#copied?.time : undefined,
        sentBytes: isLong ? (this.#peer?.sentBytes ?? 0) - bytesBefore : undefined,
      })
    }
  }

  /** At round times, so that the volumes of a namespace have snapshots of the same moments. */
  async #keepHistory({ snapshotMs }: Replication): Promise<never> {
    const { clock, files } = this.#duty.parts
    const round = (): number => Math.floor(clock.wallTime() / snapshotMs) * snapshotMs
    for (let last = round(); ;) {
      await this.#duty.pause(snapshotMs - (clock.wallTime() % snapshotMs))
      if (round() === last) continue
      last = round()
      // After a stall or a step of the clock, the files are not those of that time.
      if (clock.wallTime() - last < LOOK_MS) await files.remember?.(last)
    }
  }

  #ageMs(): number {
    return this.#duty.parts.clock.now() - (this.#copied?.at ?? -Infinity)
  }
}
