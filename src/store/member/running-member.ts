import type { DiskStoreReadView, Later } from '../../base/index.ts'
import type {
  Encodable,
  LeaseTimeToLiveResponse,
  Member as MemberRecord,
} from '../../proto/index.ts'
import type { RaftLogReader, Raft, SnapshotMeta } from '../raft/core/index.ts'
import type { PeerTransportHandlers, RaftPeerLinkStatus } from '../raft/transport/index.ts'
import type { ApplyReply, MoveApplier, RecordJournal } from '../state/apply/index.ts'
import type { Lessor } from '../state/lease/index.ts'
import type { MvccStore, WatchHub } from '../state/mvcc/index.ts'
import type {
  Caller,
  Member,
  MemberIdentity,
  MembersChanged,
  MembershipRequest,
  ProposedRequest,
} from './api.ts'
import type { MemberContext } from './context.ts'
import { isDamage } from './disk/open-member.ts'
import { stateMeta, type OpenedStateMachine } from './disk/state.ts'
import type { MemberStorage } from './disk/member-storage.ts'
import { LoadLedger } from './load/load-ledger.ts'
import type { MemberLoadAnswer, MemberLoadReport } from './load/report.ts'
import { ledgerViewOf } from './load/state-view.ts'
import { OwnMembership } from './membership/own-membership.ts'
import { StoreGuard } from './membership/store-guard.ts'
import { RunState } from './loop/run-state.ts'
import { CLOCK_CALL } from './loop/cluster-clock.ts'
import { LeaderCalls } from './loop/leader-calls.ts'
import { PeerCalls } from './loop/peer-calls.ts'
import { peerEvents } from './peer-events.ts'
import { Proposer } from './loop/proposer.ts'
import { Replication, type ReplicationEvents } from './loop/replication.ts'
import type { SnapshotTransfer } from './loop/snapshot-transfer.ts'
import { proposeWide, readsSpans, serveWideTxns } from './loop/wide-txns.ts'
import { storeMetrics, type MemberMetrics, type MemberStatus } from './metrics/member-metrics.ts'
import { Housekeeper } from './upkeep/housekeeper.ts'
import { Leases } from './upkeep/leases.ts'
import { FloodBrake } from './upkeep/flood-brake.ts'
import { LoadReporter } from './upkeep/load-reporter.ts'
import { Upkeep } from './upkeep/upkeep.ts'
import { WatchPump } from './upkeep/watch-pump.ts'

/**
 * One running member. It delegates the {@link Member} interface to its parts, routes replication's
 * events to the other parts, and shuts them down in order.
 */
export class RunningMember implements Member {
  readonly identity: MemberIdentity
  readonly deps: MemberContext['deps']
  readonly options: MemberContext['options']
  readonly membership: OwnMembership
  readonly upkeep: Upkeep
  readonly load: LoadLedger
  readonly peerCalls: PeerCalls
  /** The handlers that the peer transport calls. */
  readonly peerEvents: PeerTransportHandlers
  readonly #context: MemberContext
  readonly #storage: MemberStorage
  readonly #raft: Raft
  readonly #runState: RunState
  readonly #replication: Replication
  readonly #watches: WatchPump
  readonly #keeper: Housekeeper
  readonly #leases: Leases
  readonly #proposer: Proposer
  readonly #loadReports: LoadReporter
  readonly #floodBrake: FloodBrake
  readonly #storeGuard: StoreGuard
  #closed: Promise<void> | undefined
  #resignedForDamage: Promise<void> | undefined

  /** `onFatal` is called once if the member cannot continue; the process should then exit. */
  constructor(context: MemberContext, raft: Raft, onFatal: (error: Error) => void) {
    this.identity = context.identity
    this.deps = context.deps
    this.options = context.options
    this.#context = context
    this.#storage = context.storage
    this.#raft = raft
    this.#runState = new RunState((reason) => this.#halt(reason), onFatal)
    this.load = new LoadLedger(context.deps.clock, {
      ...ledgerViewOf(this),
      askPeers: () => this.#loadReports.lightestOfPeers(),
    })
    const events = this.#replicationEvents()
    const replication = new Replication(context, raft, this.#runState, events, this.load.mix)
    const leaderCalls = new LeaderCalls(context, replication, () => this.leading)
    this.#replication = replication
    this.#watches = new WatchPump(context.deps.clock, this.store, (error) =>
      replication.fatal(error),
    )
    this.#keeper = new Housekeeper(context, replication, () => this.upkeep.space.isAmple)
    this.#leases = new Leases(context, this, leaderCalls)
    this.upkeep = new Upkeep(context, this, this.#keeper)
    this.#proposer = new Proposer(context, replication, this.upkeep.quota, this.load)
    this.membership = new OwnMembership({
      ...context,
      replication,
      leaderCalls,
      keeper: this.#keeper,
    })
    this.peerCalls = new PeerCalls(
      context.transport,
      context.deps.clock,
      context.options.laterPeerCalls,
    )
    this.peerCalls.serve(CLOCK_CALL, () => ({ time: context.deps.clock.wallTime() }))
    serveWideTxns(this.peerCalls)
    this.#loadReports = new LoadReporter(context, this, replication, this.peerCalls)
    this.#floodBrake = new FloodBrake(context, replication, this.peerCalls, this.load.mix)
    this.#storeGuard = new StoreGuard(context, replication)
    const { membership, peerCalls, upkeep } = this
    this.peerEvents = peerEvents({
      raft,
      replication,
      leaderCalls,
      peerCalls,
      membership,
      identityKeeper: context.identityKeeper,
      storeGuard: this.#storeGuard,
      upkeep,
      source: this,
    })
  }

  get storeIdentity(): Member['storeIdentity'] {
    return this.#storeGuard.identity
  }

  get termHistory(): Member['termHistory'] {
    return this.#storage.machine.termHistory
  }

  get watchHub(): WatchHub {
    return this.#watches.hub
  }

  get raftLog(): RaftLogReader {
    return this.#storage.raftLog
  }

  get snapshots(): SnapshotTransfer {
    return this.#replication.snapshots
  }

  get store(): MvccStore {
    return this.#storage.machine.store
  }

  get lessor(): Lessor {
    return this.#storage.machine.lessor
  }

  get auth(): Member['auth'] {
    return this.#storage.machine.auth
  }

  get move(): MoveApplier {
    return this.#storage.machine.move
  }

  get journal(): RecordJournal {
    return this.#storage.machine.journal
  }

  /** The index, term and configuration of the current state. */
  snapshotMeta(): SnapshotMeta {
    return stateMeta(this.#storage.state)
  }

  /** Whether this member is the leader and has started to track lease deadlines. */
  get leading(): boolean {
    return this.#leases.expiry.leading
  }

  /** Starts the Raft loop. Throws `corrupt` if the initial corruption check fails. */
  async start(): Promise<void> {
    this.membership.changed()
    await this.#storage.voteFile.begin()
    await this.#storeGuard.start()
    if (this.store.revision > 1) await this.upkeep.checkAtStart()
    // The member may have stopped during the awaits above.
    if (!this.#runState.stopped) this.#replication.loop.start()
  }

  term(): number {
    return this.#replication.loop.status.term
  }

  time(): number {
    return this.#replication.clusterClock.now()
  }

  leader(): bigint {
    return this.#replication.loop.status.leader
  }

  learner(): boolean {
    return this.membership.learner
  }

  clusterVersion(): string | undefined {
    return this.#storage.machine.cluster.version
  }

  onLeaderChange(listener: (leader: bigint) => void): () => void {
    return this.#replication.loop.onLeaderChange(listener)
  }

  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply> {
    const mayBeWide = request.txn !== undefined && readsSpans(request.txn)
    if (mayBeWide) return proposeWide(this.#proposer, request, caller)
    return this.#proposer.propose(request, caller)
  }

  linearizable(): Later<void> {
    return this.#replication.linearizable()
  }

  compacted(revision: number, signal: AbortSignal): Promise<void> {
    return this.#keeper.compacted(revision, signal)
  }

  renewLease(id: bigint, signal: AbortSignal): Promise<number> {
    return this.#leases.renew(id, signal)
  }

  leaseTimeToLive(
    id: bigint,
    keys: boolean,
    signal: AbortSignal,
  ): Promise<Encodable<LeaseTimeToLiveResponse>> {
    return this.#leases.timeToLive(id, keys, signal)
  }

  members(): readonly MemberRecord[] {
    return this.#storage.machine.cluster.members()
  }

  hasAlwaysBeenAlone(): boolean {
    const { cluster } = this.#storage.machine
    return cluster.members().length === 1 && cluster.removed().length === 0
  }

  changeMembers(request: MembershipRequest, signal: AbortSignal): Promise<MembersChanged> {
    return this.membership.change(request, signal)
  }

  status(): MemberStatus {
    const { alarms, cluster } = this.#storage.machine
    const { proposals } = this.#replication
    return {
      raft: this.#raft.status(),
      ...this.#keeper.sizes(),
      quotaBytes: this.upkeep.quota.bytes,
      learner: this.learner(),
      alarms: alarms.active,
      aside: alarms.aside,
      foreign: this.#storeGuard.foreign(),
      damage: this.#keeper.damage,
      downgrade: cluster.downgrade,
      proposalsPending: proposals.pending,
      proposalsFailed: proposals.failed,
    }
  }

  ownLoad(periodMs: number): MemberLoadReport {
    return this.#loadReports.own(periodMs)
  }

  clusterLoad(periodMs: number): Promise<readonly MemberLoadAnswer[]> {
    return this.#loadReports.cluster(periodMs)
  }

  async pinState(): Promise<DiskStoreReadView> {
    const pinned = await this.#storage.state.backend.snapshot()
    return {
      scan: (range) => this.#reportingDamage(pinned.scan(range)),
      close: () => pinned.close(),
    }
  }

  async *#reportingDamage<Slice>(slices: AsyncIterable<Slice>): AsyncGenerator<Slice, void, void> {
    try {
      yield* slices
    } catch (error) {
      if (isDamage(error)) {
        // The quorum may need this member, so that its repair waits. Another one then takes the
        // backups. It resigns only once, or two damaged members would hand over for ever.
        const report = (): void => this.fail(error)
        this.#resignedForDamage ??= this.resign()
        this.#resignedForDamage.then(report, report)
      }
      throw error
    }
  }

  figures(): MemberMetrics {
    const { store, lessor } = this
    const { loop, peerCounts, reads, snapshots } = this.#replication
    return {
      status: this.status(),
      store: storeMetrics(store),
      logBytes: this.#storage.raftLog.stats().writtenBytes,
      watch: this.watchHub.stats,
      leases: { count: lessor.size, ...lessor.counts, expired: this.#leases.expiry.expired },
      ...loop.metrics(),
      ...this.#keeper.metrics(),
      receivedStates: snapshots.received.snapshot(),
      reads: { failed: reads.failed, slow: reads.slow },
      snapshotApplying: snapshots.applying,
      peers: peerCounts.metrics(),
      refused: this.#context.transport.refused(),
      prefixes: store.prefixUsages,
    }
  }

  /** The links to the other members. */
  peers(): readonly RaftPeerLinkStatus[] {
    return this.#context.transport.peers()
  }

  moveLeader(to: bigint, signal: AbortSignal): Promise<void> {
    return this.#replication.handover.move(to, signal)
  }

  /** Transfers leadership if this member has it, which saves the cluster an election timeout. */
  async resign(): Promise<void> {
    if (!this.#runState.stopped) await this.#replication.handover.run()
  }

  stop(): Promise<void> {
    return (this.#closed ??= this.#close())
  }

  /**
   * Reports a broken invariant or disk damage found outside the member; see
   * `Housekeeper.handleFault`.
   */
  fail(error: Error): void {
    this.#keeper.handleFault(error)
  }

  #replicationEvents(): ReplicationEvents {
    return {
      membersChanged: () => this.membership.changed(),
      follows: () => this.#leases.expiry.follow(),
      leads: () => this.#leases.expiry.lead(this.#context.options.electionMs),
      applied: () => {
        this.#leases.expiry.applied()
        this.#keeper.applied()
        this.upkeep.applied()
        this.#floodBrake.applied()
        this.#storeGuard.applied()
      },
      ticked: () => {
        this.#keeper.ticked()
        this.#loadReports.ticked()
        if (this.#replication.fullDisk.error === undefined) this.membership.ticked()
      },
      stateReceived: (next) => this.#replaceState(next),
      stateUnreadable: (fault) => this.fail(fault),
      othersHaveRoom: () => this.upkeep.space.othersHaveRoom(),
    }
  }

  #replaceState(next: OpenedStateMachine): void {
    this.#leases.expiry.follow()
    if (this.journal.isKept) next.machine.journal.keep()
    this.#storage.replaceState(next)
    this.watchHub.rebind(next.machine.store)
    this.membership.changed()
  }

  #halt(reason: string): void {
    this.membership.stop()
    this.#keeper.halt()
    this.#watches.halt()
    this.load.halt()
    this.upkeep.stop()
    this.#replication.halt(reason)
    this.#leases.expiry.follow()
  }

  /** Also runs after a fault. It rejects only with errors that arise during the shutdown. */
  async #close(): Promise<void> {
    const { storage, transport } = this.#context
    const { fullDisk, loop, snapshots } = this.#replication
    const runState = this.#runState
    let reported = runState.failure
    await this.resign()
    runState.halt('the member is stopping')
    if (runState.failure === undefined) reported = runState.failure = fullDisk.error
    const steps = [
      () => transport.close(),
      () => loop.stop(),
      () => this.#storeGuard.stop(),
      () => snapshots.close(),
      () => this.#keeper.stop(),
      // Nothing is written after a fault: the next start replays the log.
      async () => (runState.failure === undefined ? this.#keeper.writeOut() : undefined),
      () => storage.voteFile.close(runState.failure),
      () => storage.state.backend.close(),
      () => storage.raftLog.close(),
    ]
    const failures: unknown[] = []
    for (const step of steps) await step().catch((error: unknown) => failures.push(error))
    if (runState.failure !== reported) failures.unshift(runState.failure)
    if (failures.length > 0) throw failures[0]
  }
}
