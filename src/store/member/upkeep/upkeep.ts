import { CORRUPT_ASIDE, type ApplyReply, type StateMachine } from '../../state/apply/index.ts'
import {
  DiskError,
  errorText,
  sleep,
  ThrottledLog,
  TIMER_MS_MAX,
  type Later,
} from '../../../base/index.ts'
import type { HistoryHash } from '../../state/mvcc/index.ts'
import { AlarmAction, AlarmType } from '../../../proto/index.ts'
import type { Caller, MemberMaintenance, ProposedRequest } from '../api.ts'
import { AutoCompactor } from './auto-compactor.ts'
import { CorruptionCheck } from '../repair/corruption-check.ts'
import { LowSpacePolicy } from './low-space-policy.ts'
import { writeRebuildMarker } from '../disk/rebuild-marker.ts'
import { hashHistory, hashState } from '../repair/hashes.ts'
import type { Housekeeper } from './housekeeper.ts'
import { LIMITS } from '../limits.ts'
import { mayHaveKey, storedLimitsOf } from '../load/stored-limits.ts'
import type { MemberContext } from '../context.ts'
import { BACKGROUND_CALLER, RootCaller } from '../loop/root-call.ts'
import type { MemberOptions, MemberDeps } from '../options.ts'
import { PeriodicTask } from './periodic-task.ts'
import { BackendQuota } from './backend-quota.ts'
import type { SnapshotTransfer } from '../loop/snapshot-transfer.ts'
import { DivergenceCheck } from '../repair/divergence-check.ts'

/** What upkeep needs from its member. */
export interface MemberUpkeepHost {
  /** Whether the member is the leader and tracks lease deadlines. */
  readonly leading: boolean
  readonly snapshots: Pick<SnapshotTransfer, 'awaited'>
  time(): number
  linearizable(): Later<void>
  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply>
  resign(): Promise<void>
  fail(error: Error): void
}

/** How long a member keeps running after it was marked for a rebuild. */
const STEP_ASIDE_MS = 100

/** After this many checks without a write, a member without peers checks its disk less often. */
const QUIET_LOOKS = 20
const IDLE_LOOK_MS = 10_000

/** LevelDB keeps up to this much in its write-ahead file anyway. */
const WORTH_FREEING_BYTES = 4 * 1024 * 1024

/**
 * A member's periodic duties to the cluster. It publishes the member's attributes, enforces the
 * quota, compacts history, compares the members' data and maintains the cluster version.
 */
export class Upkeep implements MemberMaintenance {
  readonly quota: BackendQuota
  readonly space: LowSpacePolicy
  readonly #deps: MemberDeps
  readonly #options: MemberOptions
  readonly #member: MemberUpkeepHost
  readonly #context: MemberContext
  readonly #keeper: Housekeeper
  readonly #compactor: AutoCompactor | undefined
  readonly #check: CorruptionCheck
  readonly #divergence: DivergenceCheck
  readonly #tasks: PeriodicTask[] = []
  /** Checks of quota and disk since an entry was last applied. */
  #quietLooks = 0
  #isIdle = false
  /** The last compaction revision at which all members had the same hash. */
  #checkedRevision = 0
  /** The last compaction revision whose space was returned to a low disk. */
  #freedRevision = 0
  #defragmenting: Promise<void> | undefined
  #stopped = false

  constructor(context: MemberContext, member: MemberUpkeepHost, keeper: Housekeeper) {
    const { identity, options, transport, deps } = context
    const { clock, log } = deps
    this.#deps = deps
    this.#options = options
    this.#member = member
    this.#context = context
    this.#keeper = keeper
    const self = identity.id
    const propose = (request: ProposedRequest) => member.propose(request, BACKGROUND_CALLER)
    this.space = new LowSpacePolicy(context)
    this.quota = new BackendQuota(options, self, deps, {
      machine: () => this.#machine,
      leading: () => member.leading,
      diskIsLow: () => this.space.blocksWrites,
      diskLacks: () => this.space.lacksBytes,
      awaitsState: () => member.snapshots.awaited,
      isDown: (id) =>
        transport.peers().some((peer) => peer.id === id && peer.upSince === undefined),
      propose,
    })
    if (options.autoCompaction.retention > 0) {
      this.#compactor = new AutoCompactor(clock, log, options.autoCompaction, {
        history: () => this.#machine.store,
        time: () => member.time(),
        // During a move, the source's compactions apply.
        leading: () => member.leading && !this.#machine.move.isUnderWay,
        propose,
      })
    }
    const others = {
      self,
      peers: () => transport.peers().map(({ id }) => id),
      caughtUp: () => member.linearizable(),
      ask: (peer: bigint, method: string, body: Uint8Array) =>
        transport.call(peer, method, body, new AbortController().signal),
    }
    this.#check = new CorruptionCheck(clock, log, {
      ...others,
      revision: () => this.#machine.store.revision,
      hash: (revision) => this.hashHistory(revision, BACKGROUND_CALLER),
      propose,
    })
    this.#divergence = new DivergenceCheck(log, {
      ...others,
      trail: () => ({
        applied: this.#machine.appliedIndex,
        marks: this.#machine.store.trail.marks,
        records: this.#machine.recordMarks,
      }),
      raise: (odd) => this.#check.raise(odd, this.#machine.store),
      aside: () => this.#machine.alarms.aside,
      setAside: (memberID, isAside) => {
        const action = isAside ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE
        return propose({ alarm: { action, alarm: CORRUPT_ASIDE, memberID } })
      },
      doubt: options.mendsDisk ? (why) => this.#requestRebuild(why) : undefined,
    })
  }

  /**
   * Publishes this member's name and client URLs, retrying until they are applied, and sets the
   * cluster version if there is none. Then starts the periodic tasks. Resolves with false if the
   * member stops first.
   */
  async publish(): Promise<boolean> {
    const { advertiseClientUrls: clientUrls, clusterVersion, heartbeatMs, name } = this.#options
    const { clock, log } = this.#deps
    const memberID = this.#context.identity.id
    const attributes = { memberID, memberAttributes: { name, clientUrls } }
    const propose = (request: ProposedRequest) => this.#member.propose(request, BACKGROUND_CALLER)
    const failures = new ThrottledLog(clock, log)
    while (!this.#stopped) {
      try {
        await propose({ clusterMemberAttrSet: attributes })
        if (this.#machine.cluster.version === undefined) {
          await propose({ clusterVersionSet: { ver: clusterVersion } })
        }
        this.#begin()
        return true
      } catch (error) {
        const fields = { error: errorText(error) }
        if (!this.#stopped) failures.warn('failed to publish this member, trying again', fields)
        await sleep(clock, heartbeatMs)
      }
    }
    return false
  }

  /** Called after each slice of applied entries. */
  applied(): void {
    this.#quietLooks = 0
    if (!this.#isIdle) return
    this.#isIdle = false
    for (const task of this.#tasks) task.hurry()
  }

  /** Starts no further work. */
  stop(): void {
    this.#stopped = true
    this.#compactor?.stop()
    for (const task of this.#tasks) task.stop()
  }

  /** Runs the initial corruption check, if enabled. Throws `corrupt` if a peer's hash differs. */
  async checkAtStart(): Promise<void> {
    if (this.#options.initialCorruptCheck) await this.#check.atStart()
  }

  /** Answers a peer's question about consistency or space; undefined for any other method. */
  answer(method: string, body: Uint8Array): Promise<Uint8Array> | undefined {
    return (
      this.#check.answer(method, body) ??
      this.#divergence.answer(method) ??
      this.space.answer(method)
    )
  }

  hashHistory(revision: number, caller: Caller): Promise<HistoryHash> {
    const store = () => (this.#stopped ? undefined : this.#machine.store)
    return hashHistory(this.#deps.clock, store, revision, caller)
  }

  hashState(): Promise<number> {
    return hashState(this.#context.storage.state)
  }

  defragment(): Promise<void> {
    this.#defragmenting ??= this.#defragment().finally(() => {
      this.#defragmenting = undefined
    })
    return this.#defragmenting
  }

  get #machine(): StateMachine {
    return this.#context.storage.machine
  }

  #begin(): void {
    const { compactHashCheckMs, corruptCheckMs } = this.#options
    this.quota.start()
    this.#compactor?.start()
    this.#every(LIMITS.upkeepMs, () => this.#look(), IDLE_LOOK_MS)
    this.#freedRevision = this.#machine.store.compactRevision
    this.#every(LIMITS.compareTrailsMs, () => this.#compareTrails(), TIMER_MS_MAX)
    this.#every(corruptCheckMs, () => this.#compareNewest())
    this.#every(compactHashCheckMs, () => this.#compareCompacted())
    void this.#attempt(() => this.#defragmentAtStart())
  }

  /** Repeats `work` with this pause between runs, or `idleMs` while idle; 0 disables it. */
  #every(milliseconds: number, work: () => Promise<void>, idleMs = milliseconds): void {
    if (milliseconds === 0 || this.#stopped) return
    const pauseMs = (): number => (this.#isIdle ? idleMs : milliseconds)
    this.#tasks.push(new PeriodicTask(this.#deps.clock, pauseMs, () => this.#attempt(work)))
  }

  async #look(): Promise<void> {
    if (this.#options.mendsDisk) await this.space.look().catch((error) => this.#failedLook(error))
    this.quota.look()
    void this.#attempt(() => this.#freeCompacted())
    this.#quietLooks += 1
    this.#isIdle = this.#quietLooks >= QUIET_LOOKS && this.#hasNothingToWatch()
    await this.#agreeOnVersion()
    await this.#migrateLimits()
  }

  /**
   * A member without its directory must acknowledge no more writes. If it is the only voter, its
   * open files are the last copy, so it stays up for a snapshot, and an alarm stops the writes.
   */
  async #failedLook(error: unknown): Promise<void> {
    if (!(error instanceof DiskError && error.code === 'deleted')) throw error
    const { id: memberID } = this.#context.identity
    const { alarms, confState } = this.#machine
    if (confState.voters.some((id) => id !== memberID)) return this.#keeper.handleFault(error)
    const advice = `${error.message}: run keelson snapshot save before the member stops`
    if (this.#keeper.damage !== advice) this.#keeper.noteDamage(advice)
    if (alarms.active.some(({ alarm }) => alarm === AlarmType.CORRUPT)) return
    const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID }
    await this.#member.propose({ alarm }, BACKGROUND_CALLER)
  }

  /**
   * Writes the record of limits once, if need be without any, so that their former key never counts
   * again. With an identity and all peers up, every member knows the record.
   */
  async #migrateLimits(): Promise<void> {
    const { identityKeeper, transport } = this.#context
    const { store, auth } = this.#machine
    const state = { store, auth, storeIdentity: identityKeeper.identity }
    if (!this.#member.leading || state.storeIdentity === undefined || !mayHaveKey(state)) return
    if (transport.peers().some(({ upSince }) => upSince === undefined)) return
    const limitsSet = storedLimitsOf(state) ?? {}
    await this.#member.propose({ limitsSet }, new RootCaller(new AbortController().signal, auth))
  }

  /** Without peers, alarms or a disk that may soon be full, only a write gives upkeep work. */
  #hasNothingToWatch(): boolean {
    const isAlone = this.#context.transport.peers().length === 0
    return isAlone && this.space.isAmple && this.#machine.alarms.active.length === 0
  }

  /** A failed task is logged and does not stop the member. */
  async #attempt(work: () => Promise<void>): Promise<void> {
    try {
      await work()
    } catch (error) {
      if (!this.#stopped) this.#deps.log.warn('upkeep failed', { error: errorText(error) })
    }
  }

  /** Sets the cluster version to this member's, or to the target of a downgrade. */
  async #agreeOnVersion(): Promise<void> {
    const { cluster } = this.#machine
    const ver = cluster.downgrade ?? this.#options.clusterVersion
    if (!this.#member.leading || cluster.version === ver) return
    await this.#member.propose({ clusterVersionSet: { ver } }, BACKGROUND_CALLER)
    this.#deps.log.info('updated the cluster version', { 'cluster-version': ver })
  }

  async #compareTrails(): Promise<void> {
    if (this.#mayCompare()) await this.#divergence.run()
  }

  async #compareNewest(): Promise<void> {
    if (!this.#mayCompare()) return
    const peers = await this.#check.run(0)
    this.#deps.log.info('finished peer corruption check', { 'number-of-peers-checked': peers })
  }

  async #compareCompacted(): Promise<void> {
    if (!this.#mayCompare()) return
    const { compactRevision } = this.#machine.store
    const due = compactRevision > this.#checkedRevision
    if (due) {
      const peers = await this.#check.run(compactRevision)
      if (peers === this.#context.transport.peers().length) this.#checkedRevision = compactRevision
    }
    const fields = { 'number-of-hashes-checked': due ? 1 : 0 }
    this.#deps.log.info('finished compaction hash check', fields)
  }

  /** Marks the data for a rebuild from the peers, then stops the member so that it restarts. */
  async #requestRebuild(why: string): Promise<void> {
    const { clock, disk } = this.#deps
    await writeRebuildMarker(disk, why)
    // The delay lets the reply reach the member that found the divergence.
    clock.after(STEP_ASIDE_MS, () => {
      const error = new DiskError('damaged', why)
      void this.#member.resign().then(() => this.#member.fail(error))
    })
  }

  /** Only the leader compares, and only while there is no CORRUPT alarm. */
  #mayCompare(): boolean {
    return this.#member.leading && !this.#machine.alarms.has(AlarmType.CORRUPT)
  }

  /** LevelDB frees space only as more is written, and a low disk accepts no writes. */
  async #freeCompacted(): Promise<void> {
    const { compactFinished, compactRevision } = this.#machine.store
    const isLow = this.space.devices[0]?.isLow === true
    if (!isLow || !compactFinished || compactRevision <= this.#freedRevision) return
    this.#freedRevision = compactRevision
    await this.#defragmentFrom(WORTH_FREEING_BYTES)
  }

  /** Runs if configured and if enough space can be freed. Requests are served meanwhile. */
  async #defragmentAtStart(): Promise<void> {
    const { defragmentAtStartBytes: threshold } = this.#options
    if (threshold > 0) await this.#defragmentFrom(threshold)
  }

  /** Defragments if that would free at least `threshold` bytes. */
  async #defragmentFrom(threshold: number): Promise<void> {
    await this.#keeper.measure()
    const { dbSize, dbSizeInUse } = this.#keeper.sizes()
    if (dbSize - dbSizeInUse >= threshold) return this.defragment()
    // etcd's exact message, which tools search for.
    this.#deps.log.info('Skipping defragmentation', { dbSize, dbSizeInUse, threshold })
  }

  async #defragment(): Promise<void> {
    const { clock, log } = this.#deps
    const started = clock.now()
    log.info('starting defragment')
    await this.#context.storage.state.backend.compact()
    // Callers usually check the size next.
    if (!this.#stopped) await this.#keeper.measure()
    log.info('finished defragment', { 'took-ms': Math.round(clock.now() - started) })
  }
}
