import {
  concatBytes,
  DiskError,
  EMPTY_BYTES,
  errorText,
  sleep,
  type MemberDataDisk,
  type OrderedKeyValueDb,
  type Log,
  type LogFields,
} from '../../../base/index.ts'
import { damageText, type DurableLog } from '../../raft/log/index.ts'
import { flawsOf } from '../disk/checksummed-file.ts'
import { isDamage } from '../disk/open-member.ts'
import type { MemberDeps } from '../options.ts'
import type { RewritableMetadataFile } from './small-files.ts'
import type { OpenedStateMachine } from '../disk/state.ts'

/**
 * Each step reads this many state records (a page of history each), or log records for `LOOK_MS`,
 * and then pauses. That is about 2 MB/s and 0.5% of a core.
 */
const RECORDS_A_LOOK = 12
const LOOK_MS = 1
const PAUSE_MS = 100
/** The same rate for whole files. */
const FILE_BYTES_A_MS = 2_000
/** The pause between two full passes. */
const REST_MS = 600_000

const MENDED = 'found damage in a file, and rewrote it'

export interface DiskScrubberHost {
  state(): OpenedStateMachine
  readonly raftLog: DurableLog
  readonly smallFiles: readonly RewritableMetadataFile[]
  /** Whether the other members have a quorum without this one. */
  isSpare(): Promise<boolean>
  /** Truncates the log up to this index, which is applied. */
  forgetLog(to: number): void
  fatal(error: unknown): void
}

/**
 * Slowly and repeatedly reads all of a member's data, to find damage while the peers can still
 * repair it. A damaged part of the log is dropped if the state covers it, and a damaged small file
 * is rewritten. Any other damage stops the member, and its next start repairs it. A member that is
 * needed for quorum logs the damage and keeps running.
 */
export class Scrubber {
  /** The last damage that the member runs on with, until a whole pass finds none. */
  damage: { readonly text: string } | undefined
  readonly #clock: MemberDeps['clock']
  readonly #disk: MemberDataDisk
  readonly #log: Log
  readonly #onDamage: MemberDeps['onDamage']
  readonly #host: DiskScrubberHost
  readonly #stop = new AbortController()
  #work: Promise<void> | undefined

  constructor({ clock, disk, log, onDamage }: MemberDeps, host: DiskScrubberHost) {
    this.#clock = clock
    this.#disk = disk
    this.#log = log
    this.#onDamage = onDamage
    this.#host = host
  }

  /** Does nothing if already started. */
  start(): void {
    this.#work ??= this.#run().catch((error: unknown) => {
      if (!this.#stop.signal.aborted) this.#host.fatal(error)
    })
  }

  halt(): void {
    this.#stop.abort()
  }

  /** Halts, and resolves when the read in progress has finished. */
  async stop(): Promise<void> {
    this.halt()
    await this.#work
  }

  /** Logs damage, and stops the member for repair if the others have a quorum without it. */
  handleDamage(error: Error): void {
    this.noteDamage(damageText(error))
    void this.#host.isSpare().then((isSpare) => {
      if (isSpare) this.#host.fatal(error)
    })
  }

  noteDamage(damage: string): void {
    this.damage = { text: damage }
    this.#report('found damage', { damage })
  }

  #report(message: string, fields: LogFields): void {
    this.#log.error(message, fields)
    this.#onDamage?.()
  }

  async #run(): Promise<void> {
    for (;;) {
      const known = this.damage
      await this.#lookAtLog()
      await this.#lookAtState()
      await sleep(this.#clock, REST_MS, this.#stop.signal)
      // These come last, because startup has just checked them.
      for (const file of this.#host.smallFiles) await this.#lookAtSmallFile(file)
      await this.#lookAtFiles(() => this.#host.raftLog)
      await this.#lookAtFiles(() => this.#host.state().store)
      // A snapshot may have replaced the damaged state.
      if (this.damage === known) this.damage = undefined
    }
  }

  async #lookAtSmallFile(small: RewritableMetadataFile): Promise<void> {
    // Check this first, so that a file first written during the read is not reported missing.
    const isWritten = small.isWritten()
    try {
      const found = await flawsOf(this.#disk, small.copies)
      const flaws = found.filter(({ isMissing }) => isWritten || !isMissing)
      if (flaws.length === 0 || this.#stop.signal.aborted) return
      await small.rewrite()
      for (const { file, isMissing } of flaws) this.#report(MENDED, { file, missing: isMissing })
    } catch (error) {
      // The disk may be full. The member does not need these files until its next start.
      const [file] = small.copies
      this.#log.warn('could not check or rewrite a metadata file', {
        file,
        error: errorText(error),
      })
    }
  }

  async #lookAtFiles(current: () => Pick<OrderedKeyValueDb, 'scrubFiles'>): Promise<void> {
    const store = current()
    try {
      for await (const { bytes, file, isMended } of store.scrubFiles()) {
        if (isMended) this.#report(MENDED, { file })
        await sleep(this.#clock, PAUSE_MS + bytes / FILE_BYTES_A_MS, this.#stop.signal)
        if (current() !== store) return
      }
    } catch (error) {
      if (current() !== store || this.#stop.signal.aborted) return
      if (isDamage(error)) this.handleDamage(error)
      // For example, clients may hold all file descriptors. That is no reason to stop.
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
      return this.handleDamage(new DiskError('damaged', `the raft log is damaged: ${fault}`))
    }
    this.#report('found damage in log entries that are already applied', { damage: fault })
    this.#host.forgetLog(last)
  }

  async #lookAtState(): Promise<void> {
    const { store } = this.#host.state()
    let from = EMPTY_BYTES
    for (;;) {
      await sleep(this.#clock, PAUSE_MS, this.#stop.signal)
      // A snapshot replaced the state. The next pass reads the new one.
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
        return this.handleDamage(error)
      }
    }
  }
}
