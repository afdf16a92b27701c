import { DurationHistogram, type Timer } from '../../../base/index.ts'
import { MemberError } from '../api.ts'
import { CompactionTimes } from '../metrics/compaction-times.ts'
import { DISK_BUCKETS } from '../metrics/buckets.ts'
import type { MemberMetrics } from '../metrics/member-metrics.ts'
import { LIMITS } from '../limits.ts'
import { CutLogRepair } from '../repair/cut-log-repair.ts'
import { forgetCut } from '../disk/cut-marker.ts'
import { LogRetention } from '../loop/log-retention.ts'
import { isDamage } from '../disk/open-member.ts'
import { hasQuorumWithout } from '../membership/find-cluster.ts'
import type { MemberContext } from '../context.ts'
import type { MemberStorage } from '../disk/member-storage.ts'
import type { Replication } from '../loop/replication.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { warmUp } from './warm-up.ts'
import { Scrubber } from '../repair/scrubber.ts'
import { smallFiles } from '../repair/small-files.ts'
import { FLUSH_BYTES } from '../disk/batching-backend.ts'

/** The number of keys that one compaction step visits. */
const COMPACT_STEP_KEYS = 500
/**
 * Deferred deletes reach the key index `LATE_DELETE_STEP_KEYS` at a time, with a pause between
 * steps. The initial delay lets members that share a machine all apply the deleting entry first.
 */
const LATE_DELETE_STEP_KEYS = 100
const LATE_DELETE_PAUSE_MS = 2
const LATE_DELETE_AFTER_MS = 300
/** The delay before a large flush, for the same reason. */
const FLUSH_PAUSE_MS = 60
/** The pause between compaction slices, so that compaction takes at most half of the event loop. */
const COMPACT_PAUSE_MS = 10
/**
 * Compaction pauses at this much unflushed state. On a slow disk, more would use up the memory
 * allowance that applying needs. The flush in flight does not count, so compaction advances under
 * any write load.
 */
const COMPACT_AHEAD_BYTES = 4 * FLUSH_BYTES
/** Warm up once a lease has this many keys: it may grow tenfold and then be revoked. */
const WARM_UP_FROM_KEYS = 10_000
const SIZE_REFRESH_MS = 2_000

interface CompactionWaiter {
  readonly revision: number
  readonly done: () => void
}

/**
 * The background work on a member's storage, done in slices: flushing the state, truncating the
 * log, removing compacted history, and scrubbing.
 */
export class Housekeeper {
  /** The durations of flushes. */
  readonly #commits = new DurationHistogram(DISK_BUCKETS)
  /** The durations of synced flushes before a log truncation, where etcd saves a snapshot. */
  readonly #snapshots = new DurationHistogram(DISK_BUCKETS)
  readonly #compactions: CompactionTimes
  readonly #deps: MemberDeps
  readonly #options: MemberOptions
  readonly #storage: MemberStorage
  readonly #replication: Replication
  readonly #retention: LogRetention
  readonly #isDiskAmple: () => boolean
  readonly #compactionWaiters = new Set<CompactionWaiter>()
  readonly #scrubber: Scrubber
  readonly #cut: CutLogRepair
  #flushTimer: Timer | undefined
  #quietTimer: Timer | undefined
  #work: Promise<void> = Promise.resolve()
  #flushingSoon = false
  #truncating = false
  #compacting = false
  #isApplyingDeletes = false
  #warmedUp = false
  #dbSize = 0
  #dbSizeAt = -Infinity
  #stopped = false

  constructor(context: MemberContext, replication: Replication, isDiskAmple: () => boolean) {
    const { identityKeeper, options, storage, transport, deps } = context
    this.#deps = deps
    this.#compactions = new CompactionTimes(deps.clock)
    this.#cut = new CutLogRepair(deps)
    this.#options = options
    this.#storage = storage
    this.#replication = replication
    this.#isDiskAmple = isDiskAmple
    this.#retention = new LogRetention(transport)
    this.#scrubber = new Scrubber(deps, {
      raftLog: storage.raftLog,
      smallFiles: smallFiles(context, () => replication.snapshots.rewriteCurrent()),
      state: () => storage.state,
      isSpare: () => hasQuorumWithout(deps, storage.machine, identityKeeper.record),
      fatal: (error) => replication.fatal(error),
      forgetLog: (to) => this.#forgetLog(to),
    })
  }

  /** Called after each slice of applied entries. */
  applied(): void {
    this.#scheduleFlush()
    this.#truncateLog()
    this.#compact()
    this.#applyLateDeletes()
  }

  /** Called at each tick of Raft. Also expires unused auth tokens. */
  ticked(): void {
    if (this.#options.mendsDisk) this.#scrubber.start()
    const { appliedTerm, auth, lessor } = this.#storage.machine
    if (this.#cut.isJustMended(this.#replication.loop.status, appliedTerm)) {
      this.#run(() => forgetCut(this.#deps.disk))
    }
    if (!this.#warmedUp && lessor.keysMost >= WARM_UP_FROM_KEYS) {
      this.#warmedUp = true
      void warmUp(this.#deps.clock)
    }
    auth.logins.pass(this.#deps.clock.now(), this.#options.authTokenTtlMs)
  }

  /** Queues a synced flush of everything applied so far. */
  syncSoon(): void {
    this.#run(() => this.#commit(true))
  }

  /**
   * Handles a fault by stopping the member. After disk damage the member keeps running if the
   * cluster needs it for quorum.
   */
  handleFault(error: Error): void {
    if (isDamage(error)) this.#scrubber.handleDamage(error)
    else this.#replication.fatal(error)
  }

  /** Damage that the member has found and not repaired. */
  get damage(): string | undefined {
    return this.#scrubber.damage?.text
  }

  noteDamage(damage: string): void {
    this.#scrubber.noteDamage(damage)
  }

  sizes(): { dbSize: number; dbSizeInUse: number } {
    const now = this.#deps.clock.now()
    if (now - this.#dbSizeAt > SIZE_REFRESH_MS) {
      this.#dbSizeAt = now
      this.#run(() => this.measure())
    }
    // Never 0, as in etcd: the JSON gateway would omit the field, and clients divide by it.
    const dbSizeInUse = Math.max(this.#storage.machine.store.historyBytes, 1)
    return { dbSize: Math.max(this.#dbSize, dbSizeInUse), dbSizeInUse }
  }

  /** The housekeeper's share of `Member.figures`. */
  metrics(): Pick<MemberMetrics, 'compactions' | 'snapshots' | 'stateCommits'> {
    return {
      stateCommits: this.#commits.snapshot(),
      snapshots: this.#snapshots.snapshot(),
      compactions: this.#compactions.metrics(),
    }
  }

  /** Refreshes the size of the state store on disk. */
  async measure(): Promise<void> {
    this.#dbSize = await this.#storage.state.store.size()
  }

  /** Resolves when the compaction at `revision` has finished and is durable. */
  async compacted(revision: number, signal: AbortSignal): Promise<void> {
    const { store } = this.#storage.machine
    if (!(store.compactRevision >= revision && store.compactFinished)) {
      await this.#waitCompacted(revision, signal)
    }
    await this.#commit(true)
  }

  /** Starts no further work. */
  halt(): void {
    this.#stopped = true
    this.#scrubber.halt()
    this.#flushTimer?.cancel()
    this.#quietTimer?.cancel()
  }

  /** Halts, and resolves when the work in progress has finished. */
  async stop(): Promise<void> {
    this.halt()
    await this.#scrubber.stop()
    await this.#work
  }

  /** Flushes and syncs the remaining state. */
  async writeOut(): Promise<void> {
    await this.#commit(true)
  }

  #waitCompacted(revision: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        this.#compactionWaiters.delete(waiter)
        signal.removeEventListener('abort', onAbort)
      }
      const onAbort = (): void => {
        end()
        reject(new MemberError('cancelled', 'the caller cancelled the request'))
      }
      const waiter: CompactionWaiter = {
        revision,
        done: () => {
          end()
          resolve()
        },
      }
      this.#compactionWaiters.add(waiter)
      signal.addEventListener('abort', onAbort, { once: true })
    })
  }

  /** Queues disk work behind the work in progress. A failure is fatal. */
  #run(work: () => Promise<void>): void {
    if (this.#stopped) return
    this.#work = this.#work.then(work).catch((error: unknown) => {
      if (!this.#stopped) this.#replication.fatal(error)
    })
  }

  /** Damage found by `act` is fatal, as it is while applying. */
  #guard(act: () => void): void {
    if (this.#stopped) return
    try {
      act()
    } catch (error) {
      this.#replication.fatal(error)
    }
  }

  #scheduleFlush(): void {
    const { backend } = this.#storage.state
    if (backend.pendingBytes >= FLUSH_BYTES && !backend.flushing) return this.#flushSoon()
    if (this.#flushTimer !== undefined || this.#stopped) return
    const { clock } = this.#deps
    this.#quietTimer?.cancel()
    this.#flushTimer = clock.after(LIMITS.flushMs, () => {
      this.#flushTimer = undefined
      this.#flush()
      this.#quietTimer = clock.after(LIMITS.quietSyncMs, () => this.syncSoon())
    })
  }

  /** Delayed, so that the reply to the large write is not held up by the flush. */
  #flushSoon(): void {
    if (this.#flushingSoon) return
    this.#flushingSoon = true
    this.#deps.clock.after(FLUSH_PAUSE_MS, () => {
      this.#flushingSoon = false
      this.#flush()
    })
  }

  #flush(): void {
    this.#run(() => this.#commit(false))
  }

  async #commit(sync: boolean): Promise<void> {
    const { clock } = this.#deps
    const { backend } = this.#storage.state
    const started = clock.now()
    try {
      if (await backend.flush(sync)) this.#commits.note(clock.now() - started)
      this.#replication.loop.resumeApplying()
    } catch (error) {
      // A failed flush is fatal, whichever caller requested it.
      this.#replication.fatal(error)
      throw error
    }
  }

  /**
   * Truncates the log after a synced flush. Within the size limit, it keeps some entries for
   * followers that lag a little, and the entries that followers need after a snapshot.
   */
  #truncateLog(): void {
    const { raftLog } = this.#storage
    const { snapshotCount, snapshotCatchupEntries } = this.#options
    const { machine } = this.#storage.state
    const index = machine.appliedIndex
    const { bytes, firstIndex, lastIndex } = raftLog.stats()
    const kept = index - firstIndex + 1
    const bytesMax = this.#logBytesMax(bytes)
    // Truncating frees little while most of the log is unapplied.
    const isLarge = bytes > bytesMax && kept > (lastIndex - firstIndex) / 2
    // Called every time, so that it notices the followers that have caught up.
    const neededFrom = this.#retention.first(this.#replication.loop.status, snapshotCatchupEntries)
    if (this.#truncating || (kept < snapshotCount + snapshotCatchupEntries && !isLarge)) return
    const spare = Math.min(index - snapshotCatchupEntries, neededFrom - 1)
    if (spare < firstIndex + snapshotCount - 1 && !isLarge) return
    this.#truncating = true
    this.#run(async () => {
      const { clock } = this.#deps
      const began = clock.now()
      try {
        await this.#commit(true)
        this.#snapshots.note(clock.now() - began)
        // Go down to half the limit, so that the next truncation is not due at once.
        const last = isLarge ? Math.max(spare, raftLog.firstWithin(bytesMax / 2) - 1) : spare
        const to = Math.min(last, index, raftLog.hardState().commit)
        if (to >= raftLog.firstIndex()) raftLog.truncate(to, index)
        this.#deps.log.info('saved snapshot', {
          'snapshot-index': index,
          'log-first': raftLog.firstIndex(),
        })
      } finally {
        this.#truncating = false
      }
    })
  }

  /** The size above which the log is truncated, whatever its followers need. */
  #logBytesMax(logBytes: number): number {
    const { historyBytes } = this.#storage.machine.store
    const usual = Math.max(LIMITS.logBytes, historyBytes * LIMITS.logShare)
    if (logBytes <= usual || !this.#isDiskAmple()) return usual
    const firstKept = this.#storage.raftLog.firstWithin(usual / 2)
    const isNeeded = this.#retention.isNeededBefore(this.#replication.loop.status, firstKept)
    // A follower catches up faster from the log, unless that is much larger than a snapshot.
    return isNeeded ? LIMITS.logBytes + historyBytes : usual
  }

  /** Truncates the log up to the applied entry `last`, whatever its followers need. */
  #forgetLog(last: number): void {
    this.#run(async () => {
      const { appliedIndex } = this.#storage.machine
      await this.#commit(true)
      const { raftLog } = this.#storage
      // Entries beyond the log's own commit index are dropped when the damage is found again.
      const to = Math.min(last, raftLog.hardState().commit)
      if (to >= raftLog.firstIndex()) raftLog.truncate(to, appliedIndex)
    })
  }

  #applyLateDeletes(pauseMs = LATE_DELETE_AFTER_MS): void {
    if (this.#isApplyingDeletes || this.#storage.machine.store.applyLateDeletes(0)) return
    this.#isApplyingDeletes = true
    this.#deps.clock.after(pauseMs, () => {
      this.#isApplyingDeletes = false
      this.#guard(() => {
        this.#storage.machine.store.applyLateDeletes(LATE_DELETE_STEP_KEYS)
        this.#applyLateDeletes(LATE_DELETE_PAUSE_MS)
      })
    })
  }

  #compact(): void {
    if (this.#compacting || this.#storage.machine.store.compactFinished) return
    this.#compacting = true
    this.#compactSlice()
  }

  #compactSlice(): void {
    const { backend, machine } = this.#storage.state
    const { store } = machine
    const { clock } = this.#deps
    const since = clock.now()
    const ofIndex = store.compactingIndex
    const mayGoOn = (): boolean =>
      !store.compactHeld &&
      backend.pendingBytes < COMPACT_AHEAD_BYTES &&
      clock.now() < since + LIMITS.sliceMs
    let finished = false
    while (!finished && mayGoOn()) finished = store.compactStep(COMPACT_STEP_KEYS)
    this.#compactions.note(since, ofIndex, finished)
    this.#scheduleFlush()
    if (!finished) {
      clock.after(COMPACT_PAUSE_MS, () => this.#guard(() => this.#compactSlice()))
      return
    }
    this.#compacting = false
    const { compactRevision } = store
    this.#deps.log.info('finished scheduled compaction', { 'compact-revision': compactRevision })
    for (const waiter of this.#compactionWaiters) {
      if (waiter.revision <= compactRevision) waiter.done()
    }
  }
}
