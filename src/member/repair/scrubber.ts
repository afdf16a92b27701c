import {
  concatBytes,
  DiskError,
  EMPTY_BYTES,
  errorText,
  sleep,
  type Disk,
  type DiskStore,
  type Log,
} from '../../base/index.ts'
import { damageText, type RaftLog } from '../../raft/log/index.ts'
import { flawsOf } from '../disk/checksummed-file.ts'
import { isDamage } from '../lifecycle/open-member.ts'
import type { World } from '../options.ts'
import type { SmallFile } from './small-files.ts'
import type { State } from '../disk/state.ts'

/**
 * So many records of the state, a page of history each, are read at once, or records of the log for
 * so long; and then nothing for a while: 2 MB a second, for half a hundredth of a processor.
 */
const RECORDS_A_LOOK = 12
const LOOK_MS = 1
const PAUSE_MS = 100
/** The same pace for files. */
const FILE_BYTES_A_MS = 2_000
/** Between two looks through everything. */
const REST_MS = 600_000

const MENDED = 'found damage in a file, and wrote it anew'

export interface ScrubberHost {
  state(): State
  readonly raftLog: RaftLog
  readonly smallFiles: readonly SmallFile[]
  /** Whether the others have a quorum while this member is away. */
  isSpare(): Promise<boolean>
  /** The log is to forget everything up to this index, which is applied. */
  forgetLog(to: number): void
  fatal(error: unknown): void
}

/**
 * Reads all that a member has on its disk, again and again and slowly: so damage is found while the
 * others still have what it took. What is damaged in the log is let go of where the state has it,
 * and a small file is written anew; any other damage ends the member, whose next start mends it.
 * Without whom there is no quorum goes on with what is whole, and says what is not.
 */
export class Scrubber {
  readonly #clock: World['clock']
  readonly #disk: Disk
  readonly #log: Log
  readonly #host: ScrubberHost
  readonly #stop = new AbortController()
  #work: Promise<void> | undefined

  constructor({ clock, disk, log }: World, host: ScrubberHost) {
    this.#clock = clock
    this.#disk = disk
    this.#log = log
    this.#host = host
  }

  /** Does nothing when it has begun. */
  start(): void {
    this.#work ??= this.#run().catch((error: unknown) => {
      if (!this.#stop.signal.aborted) this.#host.fatal(error)
    })
  }

  halt(): void {
    this.#stop.abort()
  }

  /** Resolves when nothing is being read. */
  async stop(): Promise<void> {
    this.halt()
    await this.#work
  }

  /** Ends the member, whose next start mends it, where the others can do without it. */
  met(error: Error): void {
    this.#log.error('found damage', { damage: damageText(error) })
    void this.#host.isSpare().then((isSpare) => {
      if (isSpare) this.#host.fatal(error)
    })
  }

  async #run(): Promise<void> {
    for (;;) {
      await this.#lookAtLog()
      await this.#lookAtState()
      await sleep(this.#clock, REST_MS, this.#stop.signal)
      // Last, since the start has checked them.
      for (const file of this.#host.smallFiles) await this.#lookAtSmallFile(file)
      await this.#lookAtFiles(() => this.#host.raftLog)
      await this.#lookAtFiles(() => this.#host.state().store)
    }
  }

  async #lookAtSmallFile(small: SmallFile): Promise<void> {
    // Asked first: one that is written meanwhile was not lost.
    const isWritten = small.isWritten()
    try {
      const found = await flawsOf(this.#disk, small.copies)
      const flaws = found.filter(({ isMissing }) => isWritten || !isMissing)
      if (flaws.length === 0 || this.#stop.signal.aborted) return
      await small.rewrite()
      for (const { file, isMissing } of flaws) this.#log.error(MENDED, { file, missing: isMissing })
    } catch (error) {
      // As on a full disk. The member needs none of them before its next start.
      const [file] = small.copies
      this.#log.warn('could not check a small file, or write it anew', {
        file,
        error: errorText(error),
      })
    }
  }

  async #lookAtFiles(current: () => Pick<DiskStore, 'scrubFiles'>): Promise<void> {
    const store = current()
    try {
      for await (const { bytes, file, isMended } of store.scrubFiles()) {
        if (isMended) this.#log.error(MENDED, { file })
        await sleep(this.#clock, PAUSE_MS + bytes / FILE_BYTES_A_MS, this.#stop.signal)
        if (current() !== store) return
      }
    } catch (error) {
      if (current() !== store || this.#stop.signal.aborted) return
      if (isDamage(error)) this.met(error)
      // As when clients have taken all descriptors: no reason to end.
      else this.#log.warn('could not check the files of a store', { error: errorText(error) })
    }
  }

  async #lookAtLog(): Promise<void> {
    const { raftLog } = this.#host
    for (let index = 0; index <= raftLog.lastIndex();) {
      await sleep(this.#clock, PAUSE_MS, this.#stop.signal)
      const end = this.#clock.now() + LOOK_MS
      do {
        index = Math.max(index, raftLog.firstIndex())
        if (index > raftLog.lastIndex()) return
        const { next, fault } = raftLog.inspect(index)
        if (fault !== undefined) this.#logDamaged(Math.min(next - 1, raftLog.lastIndex()), fault)
        index = next
      } while (this.#clock.now() < end)
    }
  }

  #logDamaged(last: number, fault: string): void {
    if (last > this.#host.state().machine.appliedIndex) {
      return this.met(new DiskError('damaged', `the raft log is damaged: ${fault}`))
    }
    this.#log.error('found damage in the log, where the state has it all', { damage: fault })
    this.#host.forgetLog(last)
  }

  async #lookAtState(): Promise<void> {
    const { store } = this.#host.state()
    let from = EMPTY_BYTES
    for (;;) {
      await sleep(this.#clock, PAUSE_MS, this.#stop.signal)
      // Another state has taken its place: the next look begins with that.
      if (this.#host.state().store !== store) return
      try {
        let last: Uint8Array | undefined
        for await (const slice of store.scan({ gte: from, limit: RECORDS_A_LOOK })) {
          last = slice.at(-1)?.[0]
        }
        if (last === undefined) return
        from = concatBytes([last, Uint8Array.of(0)])
      } catch (error) {
        if (this.#stop.signal.aborted || this.#host.state().store !== store) return
        if (!isDamage(error)) throw error
        return this.met(error)
      }
    }
  }
}
