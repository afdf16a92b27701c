import { Later, type DiskError } from '../../../base/index.ts'
import type { Raft } from '../../raft/core/index.ts'
import { MemberError } from '../api.ts'
import type { MemberContext } from '../context.ts'
import { isNoSpace } from '../disk/disk-space.ts'
import type { OpenedStateMachine } from '../disk/state.ts'
import type { RunState } from './run-state.ts'
import { requestTimeoutMs } from '../limits.ts'
import type { ClientMix } from '../load/client-mix.ts'
import { RaftPeerMetricsTracker } from '../metrics/peer-counts.ts'
import { ClusterClock } from './cluster-clock.ts'
import { FullDiskHandler } from './full-disk-handler.ts'
import { LeaderHandover } from './leader-handover.ts'
import { Proposals } from './proposals.ts'
import { RaftLoop, type RaftLoopEvents } from './raft-loop.ts'
import { ReadQueue } from './read-queue.ts'
import { SnapshotTransfer } from './snapshot-transfer.ts'
import { WriteWindow } from './write-window.ts'

/** What replication reports to the rest of the member. */
export interface ReplicationEvents extends Omit<RaftLoopEvents, 'fatal'> {
  /** A received snapshot is durable, and must replace the current state now. */
  stateReceived(next: OpenedStateMachine): void
  /** Reading the state for a peer failed. */
  stateUnreadable(fault: DiskError): void
  /** The disk is full. Resolves with whether a quorum can go on without this member. */
  othersHaveRoom(): Promise<boolean>
}

/**
 * The part of a member that runs Raft: the Ready loop, the proposals and reads that wait for it,
 * snapshot transfers, and leadership handover.
 */
export class Replication {
  readonly clusterClock: ClusterClock
  readonly proposals: Proposals
  readonly reads: ReadQueue
  readonly peerCounts: RaftPeerMetricsTracker
  readonly snapshots: SnapshotTransfer
  readonly loop: RaftLoop
  readonly handover: LeaderHandover
  readonly fullDisk: FullDiskHandler
  readonly #runState: RunState
  readonly #events: ReplicationEvents

  constructor(
    context: MemberContext,
    raft: Raft,
    runState: RunState,
    events: ReplicationEvents,
    mix: Pick<ClientMix, 'isShared'>,
  ) {
    const { options, storage, transport, deps } = context
    const timeoutMs = requestTimeoutMs(options)
    this.#runState = runState
    this.#events = events
    this.clusterClock = new ClusterClock(deps.clock, transport)
    this.proposals = new Proposals(
      deps.clock,
      deps.random,
      { timeoutMs, queueBytesMax: options.pendingBytesMax },
      new WriteWindow(deps.clock, options.writeWindow, () => mix.isShared),
    )
    this.reads = new ReadQueue(deps.clock, deps.random, timeoutMs, {
      readIndex: (readId) => raft.readIndex(readId),
      askSoon: () => this.loop.schedule(),
      applied: () => storage.machine.appliedIndex,
    })
    this.peerCounts = new RaftPeerMetricsTracker(transport)
    this.snapshots = new SnapshotTransfer(context, this.peerCounts, {
      step: (message) => this.loop.stepNow(message),
      report: (id, ok) => this.loop.tell((raft) => raft.reportSnapshot(id, ok)),
      swapped: (next) => this.#stateReceived(next),
      sendFailed: (fault) => this.#sendFailed(fault),
    })
    const { clusterClock, proposals, reads, snapshots } = this
    this.loop = new RaftLoop(
      { ...context, raft, clusterClock, proposals, reads, snapshots },
      { ...events, ticked: () => this.#ticked(), fatal: (error) => this.fatal(error) },
    )
    this.handover = new LeaderHandover({ ...context, loop: this.loop })
    this.fullDisk = new FullDiskHandler(deps, {
      loop: this.loop,
      proposals,
      othersHaveRoom: () => events.othersHaveRoom(),
      end: (error) => runState.abort(error),
    })
  }

  /** The error for new requests while the member cannot serve any; otherwise undefined. */
  unavailable(): MemberError | undefined {
    if (this.#runState.stopped) return new MemberError('stopped', 'the member is stopping')
    if (!this.snapshots.lacksSpace) return undefined
    return new MemberError('stopped', "the member has no disk space for the leader's snapshot")
  }

  /** See `Member.linearizable`. */
  linearizable(): Later<void> {
    const refusal = this.unavailable()
    if (refusal !== undefined) return Later.failed(refusal)
    const read = this.reads.add()
    this.loop.schedule()
    return read
  }

  /**
   * Stops the member after a fault. A full disk only makes it read-only; see {@link
   * FullDiskHandler}.
   */
  fatal(error: unknown): void {
    if (isNoSpace(error) && !this.#runState.stopped) this.fullDisk.handleNoSpace(error)
    else this.#runState.abort(error)
  }

  /** Starts no further work, and fails the pending proposals and reads with `reason`. */
  halt(reason: string): void {
    this.loop.halt()
    this.fullDisk.halt()
    this.proposals.failAll(new MemberError('stopped', reason))
    this.reads.failAll(new MemberError('stopped', reason))
    this.snapshots.stop()
  }

  #ticked(): void {
    this.peerCounts.sample()
    this.clusterClock.ticked()
    this.#events.ticked()
    // A transferee whose disk is also full would depose this leader and never win the election.
    if (this.fullDisk.error === undefined) this.handover.ticked()
  }

  #stateReceived(next: OpenedStateMachine): void {
    this.#events.stateReceived(next)
    this.loop.stateReplaced(next.machine.appliedIndex)
  }

  /** A leader that cannot send snapshots must not stay: its quorum may depend on one. */
  #sendFailed(fault: DiskError): void {
    if (isNoSpace(fault)) this.#runState.abort(fault)
    else this.#events.stateUnreadable(fault)
  }
}
