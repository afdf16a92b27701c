import type { ApplyReply } from '../state/apply/index.ts'
import { errorText, Later, type Clock, type DiskSnapshot, type Log } from '../base/index.ts'
import type { Lessor } from '../state/lease/index.ts'
import { WatchHub, type Store } from '../state/mvcc/index.ts'
import type { Encodable, LeaseTimeToLiveResponse, Member as MemberRecord } from '../proto/index.ts'
import { type LogReader, type Raft, type SnapshotMeta } from '../raft/core/index.ts'
import type { RaftLog } from '../raft/log/index.ts'
import type { PeerHandlers, PeerTransport } from '../raft/transport/index.ts'
import { MemberError, type Caller, type Member, type ProposedRequest } from './api.ts'
import type { MemberIdentity, MemberStatus, MembersChanged, MembershipWish } from './api.ts'
import { storeFigures, type MemberFigures } from './metrics/figures.ts'
import { FullDisk, isNoSpace } from './repair/full-disk.ts'
import { LeaderHandover } from './loop/leader-handover.ts'
import { Housekeeper } from './upkeep/housekeeper.ts'
import { LeaderCalls } from './loop/leader-calls.ts'
import { LeaseExpiry } from './upkeep/lease-expiry.ts'
import { LIMITS, requestTimeoutMs } from './limits.ts'
import type { MemberOptions, World } from './options.ts'
import { OwnMembership } from './lifecycle/own-membership.ts'
import { PeerCounts } from './metrics/peer-counts.ts'
import { peerEvents } from './loop/peer-events.ts'
import { Proposals } from './loop/proposals.ts'
import { propose, type ProposalPath } from './loop/propose.ts'
import { VoteFile } from './disk/vote-file.ts'
import { RaftLoop } from './loop/raft-loop.ts'
import { ReadQueue } from './loop/read-queue.ts'
import { RequestEncoder } from './loop/request-encoder.ts'
import { RootCall } from './loop/root-call.ts'
import { SnapshotTransfer } from './loop/snapshot-transfer.ts'
import { stateMeta, type State } from './disk/state.ts'
import { Upkeep } from './upkeep/upkeep.ts'

/** What `startMember` has opened for a member to run on. */
export interface MemberParts {
  readonly world: World
  readonly options: MemberOptions
  readonly identity: MemberIdentity
  readonly state: State
  readonly raftLog: RaftLog
  readonly raft: Raft
  readonly transport: PeerTransport
  /** Called once when the member cannot go on; the process should end. */
  readonly onFatal: (error: Error) => void
}

/** One member: its raft loop, its state, and what its callers wait for. */
export class RunningMember implements Member {
  readonly identity: MemberIdentity
  readonly watchHub: WatchHub
  /** Streams of state to and from peers. */
  readonly snapshots: SnapshotTransfer
  readonly peerEvents: PeerHandlers
  /** The durable log, to be read. */
  readonly raftLog: LogReader
  /** This member among the others. */
  readonly membership: OwnMembership
  readonly upkeep: Upkeep
  readonly #parts: Omit<MemberParts, 'state'>
  readonly #proposals: Proposals
  readonly #wayIn: ProposalPath
  readonly #full: FullDisk
  readonly #reads: ReadQueue
  readonly #loop: RaftLoop
  readonly #leases: LeaseExpiry
  readonly #keeper: Housekeeper
  readonly #leaderCalls: LeaderCalls
  readonly #peerCounts: PeerCounts
  readonly #handover: LeaderHandover
  readonly #voteFile: VoteFile
  #state: State
  #stopped = false
  #failure: Error | undefined
  #closed: Promise<void> | undefined

  constructor(parts: MemberParts) {
    const { world, options, raft, raftLog, transport } = parts
    const { clock, log, random } = world
    const timeoutMs = requestTimeoutMs(options)
    const { state, ...rest } = parts
    // The first state is let go of when a received one replaces it.
    this.#parts = rest
    this.identity = parts.identity
    this.raftLog = raftLog
    this.#state = state
    this.watchHub = new WatchHub(this.store, { onWork: () => this.#keeper.pumpSoon() })
    const { proposalQueueBytes: queueBytesMax, proposalWaitMs: waitMs } = LIMITS
    this.#proposals = new Proposals(clock, random, { timeoutMs, queueBytesMax, waitMs })
    this.#reads = new ReadQueue(clock, random, timeoutMs, {
      readIndex: (readId) => raft.readIndex(readId),
      askSoon: () => this.#loop.schedule(),
      applied: () => this.#state.machine.appliedIndex,
    })
    this.#leases = this.#leaseKeeper(clock, log, options.leaseCheckpoint)
    const voteFile = (this.#voteFile = new VoteFile(world.disk, raftLog))
    this.#keeper = new Housekeeper(world, options, {
      state: () => this.#state,
      raftLog,
      transport,
      voteFile,
      identity: parts.identity,
      hub: this.watchHub,
      rewriteCurrent: () => this.snapshots.rewriteCurrent(),
      raftStatus: () => this.#loop.status,
      drained: () => this.#loop.resumeApplying(),
      fatal: (error) => this.#fatal(error),
    })
    this.#peerCounts = new PeerCounts(transport)
    this.snapshots = new SnapshotTransfer(world, {
      state: () => this.#state,
      transport,
      counts: this.#peerCounts,
      step: (message) => this.#loop.stepNow(message),
      report: (id, ok) => this.#loop.tell((raft) => raft.reportSnapshot(id, ok)),
      swapped: (next) => this.#swap(next),
      // Who has no state to give must not lead on: those who need one may be the quorum.
      met: (fault) => (isNoSpace(fault) ? this.#die(fault) : this.fail(fault)),
    })
    this.#loop = new RaftLoop(
      {
        world,
        options,
        raft,
        raftLog,
        voteFile,
        transport,
        proposals: this.#proposals,
        reads: this.#reads,
      },
      {
        state: () => this.#state,
        sendSnapshot: (message) => this.snapshots.send(message),
        snapshotWanted: () => this.snapshots.wanted(),
        installSnapshot: (write) => this.snapshots.install(write),
        membersChanged: () => this.membership.changed(),
        follows: () => this.#leases.follow(),
        leads: () => this.#leases.lead(options.electionMs),
        applied: () => this.#applied(),
        ticked: () => this.#ticked(),
        fatal: (error) => this.#fatal(error),
      },
    )
    const loop = this.#loop
    const self = this.identity.id
    const ways = { world, options, transport, loop, proposals: this.#proposals }
    const handover = (this.#handover = new LeaderHandover({ self, ...ways }))
    const leaderCalls = (this.#leaderCalls = new LeaderCalls(this, ways))
    this.upkeep = new Upkeep(world, options, this, {
      transport,
      keeper: this.#keeper,
      state: () => this.#state,
    })
    this.membership = this.#ownMembership(transport)
    const { membership, snapshots, upkeep } = this
    const heard = { raft, loop, handover, leaderCalls, membership, upkeep, snapshots }
    this.peerEvents = peerEvents({ ...heard, source: this })
    this.#wayIn = { ...ways, quota: upkeep.quota, encoder: new RequestEncoder() }
    this.#full = new FullDisk(world, { ...ways, end: (error) => this.#die(error) })
  }

  get store(): Store {
    return this.#state.machine.store
  }

  get lessor(): Lessor {
    return this.#state.machine.lessor
  }

  get auth(): Member['auth'] {
    return this.#state.machine.auth
  }

  /** Names the state as it is now, which may be sent to a peer. */
  snapshotMeta(): SnapshotMeta {
    return stateMeta(this.#state)
  }

  /** Whether this member keeps the deadlines of leases now. */
  get leading(): boolean {
    return this.#leases.leading
  }

  /** Begins to tick. Throws `corrupt` when what it was left with differs from the others'. */
  async start(): Promise<void> {
    this.membership.changed()
    await this.#voteFile.begin()
    if (this.store.revision > 1) await this.upkeep.checkAtStart()
    // The awaits above may have outlasted it.
    if (!this.#stopped) this.#loop.start()
  }

  term(): number {
    return this.#loop.status.term
  }

  leader(): bigint {
    return this.#loop.status.leader
  }

  learner(): boolean {
    return this.membership.learner
  }

  clusterVersion(): string | undefined {
    return this.#state.machine.cluster.version
  }

  onLeaderChange(listener: (leader: bigint) => void): () => void {
    return this.#loop.onLeaderChange(listener)
  }

  propose(request: ProposedRequest, caller: Caller): Later<ApplyReply> {
    try {
      if (this.#sendsAway) throw this.#whyAway()
      return propose(this.#wayIn, request, caller, this.auth.enabled ? caller.author : undefined)
    } catch (error) {
      return Later.failed(error)
    }
  }

  linearizable(): Later<void> {
    if (this.#sendsAway) return Later.failed(this.#whyAway())
    const read = this.#reads.add()
    this.#loop.schedule()
    return read
  }

  compacted(revision: number, signal: AbortSignal): Promise<void> {
    return this.#keeper.compacted(revision, signal)
  }

  renewLease(id: bigint, signal: AbortSignal): Promise<number> {
    return this.#leaderCalls.renew(id, signal)
  }

  leaseTimeToLive(
    id: bigint,
    keys: boolean,
    signal: AbortSignal,
  ): Promise<Encodable<LeaseTimeToLiveResponse>> {
    return this.#leaderCalls.timeToLive(id, keys, signal)
  }

  members(): readonly MemberRecord[] {
    return this.#state.machine.cluster.members()
  }

  changeMembers(wish: MembershipWish, signal: AbortSignal): Promise<MembersChanged> {
    return this.membership.change(wish, signal)
  }

  status(): MemberStatus {
    const { alarms, cluster } = this.#state.machine
    return {
      raft: this.#parts.raft.status(),
      ...this.#keeper.sizes(),
      quotaBytes: this.upkeep.quota.bytes,
      learner: this.learner(),
      alarms: alarms.active,
      aside: alarms.aside,
      downgrade: cluster.downgrade,
      proposalsPending: this.#proposals.pending,
      proposalsFailed: this.#proposals.failed,
    }
  }

  pinState(): Promise<DiskSnapshot> {
    return this.#state.backend.snapshot()
  }

  figures(): MemberFigures {
    const { store, lessor } = this
    return {
      status: this.status(),
      store: storeFigures(store),
      logBytes: this.#parts.raftLog.stats().writtenBytes,
      watch: this.watchHub.stats,
      leases: { count: lessor.size, ...lessor.counts, expired: this.#leases.expired },
      ...this.#loop.figures(),
      ...this.#keeper.figures(),
      receivedStates: this.snapshots.received.figures(),
      reads: { failed: this.#reads.failed, slow: this.#reads.slow },
      snapshotApplying: this.snapshots.applying,
      peers: this.#peerCounts.figures(),
      refused: this.#parts.transport.refused(),
      prefixes: store.prefixUsages,
    }
  }

  moveLeader(to: bigint, signal: AbortSignal): Promise<void> {
    return this.#handover.move(to, signal)
  }

  /** Gives leadership to another, where this member has it, so that nobody has to wait for one. */
  async resign(): Promise<void> {
    if (!this.#stopped) await this.#handover.run()
  }

  stop(): Promise<void> {
    return (this.#closed ??= this.#close())
  }

  /** An invariant broke, or damage was met, outside of the member: see `Housekeeper.met`. */
  fail(error: Error): void {
    this.#keeper.met(error)
  }

  get #sendsAway(): boolean {
    return this.#stopped || this.snapshots.lacksSpace
  }

  #whyAway(): MemberError {
    const why = this.#stopped ? 'is stopping' : "has no room for the leader's state"
    return new MemberError('stopped', `the member ${why}`)
  }

  #applied(): void {
    this.#leases.applied()
    this.#keeper.applied()
  }

  #ticked(): void {
    this.#peerCounts.sample()
    this.#keeper.ticked()
    // An heir whose disk is full too would depose this leader, and never be elected.
    if (this.#full.error === undefined) this.membership.ticked()
  }

  #leaseKeeper(clock: Clock, log: Log, checkpoints: boolean): LeaseExpiry {
    return new LeaseExpiry(clock, log, {
      lessor: () => this.lessor,
      revoke: async (ID, signal) => {
        await this.propose({ leaseRevoke: { ID } }, new RootCall(signal, this.auth))
      },
      checkpoint: checkpoints ? (...due) => this.upkeep.checkpointLeases(...due) : undefined,
    })
  }

  #ownMembership(transport: PeerTransport): OwnMembership {
    const { options, world } = this.#parts
    const { clusterId, id: self } = this.identity
    return new OwnMembership({
      self,
      clusterId,
      world,
      options,
      transport,
      loop: this.#loop,
      handover: this.#handover,
      leaderCalls: this.#leaderCalls,
      keeper: this.#keeper,
      voteFile: this.#voteFile,
      proposals: this.#proposals,
      applied: () => this.snapshotMeta(),
      cluster: () => this.#state.machine.cluster,
      linearizable: () => this.linearizable(),
      fatal: (error) => this.#fatal(error),
    })
  }

  #swap(next: State): void {
    this.#leases.follow()
    next.machine.store.counts.takeOver(this.store.counts)
    next.machine.lessor.takeOverCounts(this.lessor)
    this.#state = next
    this.watchHub.rebind(next.machine.store)
    this.membership.changed()
    this.#loop.stateReplaced(next.machine.appliedIndex)
  }

  /** Also after a fault, when only what was opened is left to be closed. */
  async #close(): Promise<void> {
    const { transport, raftLog } = this.#parts
    let told = this.#failure
    await this.resign()
    this.#end('the member is stopping')
    if (this.#failure === undefined) told = this.#failure = this.#full.error
    const steps = [
      () => transport.close(),
      () => this.#loop.stop(),
      () => this.snapshots.close(),
      () => this.#keeper.stop(),
      // After a fault nothing is written any more: the log has all that counts.
      async () => (this.#failure === undefined ? this.#keeper.writeOut() : undefined),
      () => this.#voteFile.close(this.#failure),
      () => this.#state.backend.close(),
      () => raftLog.close(),
    ]
    const failures: unknown[] = []
    for (const step of steps) await step().catch((error: unknown) => failures.push(error))
    if (this.#failure !== told) failures.unshift(this.#failure)
    if (failures.length > 0) throw failures[0]
  }

  #fatal(error: unknown): void {
    if (isNoSpace(error) && !this.#stopped) this.#full.met(error)
    else this.#die(error)
  }

  #die(error: unknown): void {
    if (this.#failure !== undefined) return
    this.#failure = error instanceof Error ? error : new Error(errorText(error))
    // `stop` tells it then.
    if (this.#stopped) return
    this.#end('the member stopped after a fault')
    this.#parts.onFatal(this.#failure)
  }

  #end(why: string): void {
    this.#stopped = true
    this.membership.stop()
    this.#loop.halt()
    this.#keeper.halt()
    this.#full.halt()
    this.upkeep.stop()
    this.#proposals.failAll(new MemberError('stopped', why))
    this.#reads.failAll(new MemberError('stopped', why))
    this.#leases.follow()
    this.snapshots.stop()
  }
}
