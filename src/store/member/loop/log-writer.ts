import { assert, DurationHistogram, type Clock } from '../../../base/index.ts'
import type { RaftStorageWrite } from '../../raft/core/index.ts'
import { DISK_BUCKETS } from '../metrics/buckets.ts'
import { RecentDurations } from '../metrics/recent-durations.ts'

/** The size at which a batch is closed. Further writes go into the next batch. */
export const BATCH_BYTES_MAX = 8 * 1024 * 1024

/** The writer's dependencies. */
export interface RaftLogWriterHost {
  /** One synced batch. A rejection is fatal: the disk's content is then unknown. */
  append(writes: readonly RaftStorageWrite[]): Promise<void>
  /** Installs a received snapshot. Called before its write reaches the log. */
  installSnapshot(write: RaftStorageWrite): Promise<void>
  /** The writes are durable, so their replies may be sent. */
  persisted(writes: readonly RaftStorageWrite[]): void
  fatal(error: unknown): void
}

/**
 * Appends Raft's writes to the log with one batch in flight. Writes that arrive meanwhile join the
 * next batch (group commit).
 */
export class LogWriter {
  /** Durations of batches with entries or a snapshot. Other batches may not need a sync. */
  readonly syncs = new DurationHistogram(DISK_BUCKETS)
  readonly recentSyncs: RecentDurations = new RecentDurations()
  /** The batch that is being written. */
  inFlight: Promise<void> | undefined
  readonly #clock: Clock
  readonly #host: RaftLogWriterHost
  #waiting: RaftStorageWrite[] = []
  #busy: Promise<void> | undefined
  /** When the batch in flight started. */
  #since = Infinity
  #stopped = false

  constructor(clock: Clock, host: RaftLogWriterHost) {
    this.#clock = clock
    this.#host = host
  }

  /** The age of the batch in flight; 0 if there is none. */
  get stalledMs(): number {
    return Math.max(this.#clock.now() - this.#since, 0)
  }

  /** Whether the writer refuses writes, after a failure or after `stop`. */
  get stopped(): boolean {
    return this.#stopped
  }

  /** Queues one write. Writes reach the log in call order. */
  enqueue(write: RaftStorageWrite): void {
    if (this.#stopped) return
    this.#waiting.push(write)
    this.#busy ??= this.#drain()
  }

  /** Drops queued writes, and resolves when the batch in flight has finished. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.#waiting = []
    await this.#busy
  }

  async #drain(): Promise<void> {
    try {
      // Let the other writes of this event-loop turn join the first batch.
      await Promise.resolve()
      while (this.#waiting.length > 0) {
        const batch = this.#takeBatch()
        const first = batch[0]
        assert(first !== undefined, 'a batch holds at least one write')
        if (first.snapshot !== undefined) await this.#host.installSnapshot(first)
        await this.#append(batch)
        this.#host.persisted(batch)
      }
    } catch (error) {
      this.#stopped = true
      this.#host.fatal(error)
    } finally {
      this.#busy = undefined
    }
  }

  async #append(batch: readonly RaftStorageWrite[]): Promise<void> {
    const started = this.#clock.now()
    this.#since = started
    this.inFlight = this.#host.append(batch)
    await this.inFlight
    this.inFlight = undefined
    this.#since = Infinity
    const syncs = batch.some(
      ({ entries, snapshot }) => entries.length > 0 || snapshot !== undefined,
    )
    if (!syncs) return
    const now = this.#clock.now()
    this.syncs.note(now - started)
    this.recentSyncs.note(now, now - started)
  }

  /** A write with a snapshot gets its own batch: it replaces the log that later writes extend. */
  #takeBatch(): RaftStorageWrite[] {
    let bytes = 0
    let count = 0
    for (const write of this.#waiting) {
      if (count > 0 && (write.snapshot !== undefined || bytes > BATCH_BYTES_MAX)) break
      for (const entry of write.entries) bytes += entry.data.length
      count += 1
      if (write.snapshot !== undefined) break
    }
    return this.#waiting.splice(0, count)
  }
}
