import { errorText, type Timer } from '../../../base/index.ts'
import { codec } from '../../../proto/index.ts'
import {
  NOBODY,
  type Entry,
  type Message,
  type Raft,
  type RaftProposal,
  type RaftStatus,
  type Ready,
  type ProposalRefusal,
  type RaftStorageWrite,
} from '../../raft/core/index.ts'
import { MemberError } from '../api.ts'
import { Applier } from './applier.ts'
import type { ClusterClock } from './cluster-clock.ts'
import { withEntryTime } from './entry-time.ts'
import type { MemberMetrics } from '../metrics/member-metrics.ts'
import { LIMITS } from '../limits.ts'
import { LogWriter } from './log-writer.ts'
import type { MemberContext } from '../context.ts'
import { appendToLog } from '../disk/append-to-log.ts'
import type { Proposals } from './proposals.ts'
import type { ReadQueue } from './read-queue.ts'
import type { SnapshotTransfer } from './snapshot-transfer.ts'

const contextCodec = codec('keelson.membership.ChangeContext')

type ConfEntry = Extract<Entry, { type: 'conf' }>

type RaftLoopMetrics = Pick<
  MemberMetrics,
  'lateHeartbeats' | 'leaseTtls' | 'logSyncs' | 'logWrite' | 'operations' | 'slowApplies'
>

export interface RaftLoopParts extends MemberContext {
  readonly raft: Raft
  readonly clusterClock: ClusterClock
  readonly proposals: Proposals
  readonly reads: ReadQueue
  readonly snapshots: Pick<SnapshotTransfer, 'install' | 'send' | 'wanted'>
}

/** What the loop reports to the rest of the member. */
export interface RaftLoopEvents {
  membersChanged(): void
  /** This member is not the leader, or its term has changed. */
  follows(): void
  /** This member leads, and has applied all that was committed before its term. */
  leads(): void
  /** A slice of entries was applied. */
  applied(): void
  /** Called once per heartbeat interval; on a lone leader, an election timeout after a write. */
  ticked(): void
  fatal(error: unknown): void
}

/**
 * Raft's Ready loop. Each event (a tick, a message, a call, a finished write) updates Raft and
 * schedules one turn. A turn hands all queued proposals and reads to Raft and performs its effects.
 */
export class RaftLoop {
  readonly writer: LogWriter
  readonly applier: Applier
  readonly #parts: RaftLoopParts
  readonly #events: RaftLoopEvents
  readonly #leaderListeners = new Set<(leader: bigint) => void>()
  #status: RaftStatus
  #appliedTerm: number
  #lateHeartbeats = 0
  /** When the loop started. */
  #begun = 0
  /** The next tick. A lone leader that has applied nothing since its last tick has none. */
  #nextTick: Timer | undefined
  #ticksSlowly = false
  /** The applied index at the last tick. */
  #appliedAtTick = -1
  #turnDue = false
  #turning = false
  /** Set when a forwarded proposal came back undelivered. Forwarding resumes on the next tick. */
  #forwardingPaused = false
  /** False before `start` and after `halt`, when all events are ignored. */
  #runs = false

  constructor(parts: RaftLoopParts, events: RaftLoopEvents) {
    this.#parts = parts
    this.#events = events
    this.#status = parts.raft.status()
    this.#appliedTerm = parts.storage.machine.appliedTerm
    this.writer = new LogWriter(parts.deps.clock, {
      append: (writes) => appendToLog(parts.storage, writes),
      installSnapshot: (write) => parts.snapshots.install(write),
      persisted: (writes) => this.#persisted(writes),
      fatal: (error) => events.fatal(error),
    })
    this.applier = new Applier(parts.deps, {
      slowMs: parts.options.warningApplyMs,
      applyNormal: (entry, request) =>
        parts.storage.machine.applyNormal(entry.index, entry.term, request),
      applyConf: (entry) => this.#applyConf(entry),
      settle: (id, outcome, committedAt) => parts.proposals.settle(id, outcome, committedAt),
      sliceDone: (index, term) => this.#sliceDone(index, term),
      overloaded: () => parts.storage.state.backend.pendingBytes > LIMITS.unflushedStateBytes,
      fatal: (error) => events.fatal(error),
    })
  }

  /** Raft's status as of the last turn. */
  get status(): RaftStatus {
    return this.#status
  }

  /** Committed entries that are not applied yet. */
  get backlog(): number {
    return this.applier.backlog
  }

  /** The loop's share of `Member.figures`. */
  metrics(): RaftLoopMetrics {
    const { slow, times } = this.applier
    return {
      logSyncs: this.writer.syncs.snapshot(),
      logWrite: this.writer.inFlight,
      slowApplies: slow,
      operations: times.metrics(),
      leaseTtls: times.ttls.snapshot(),
      lateHeartbeats: this.#lateHeartbeats,
    }
  }

  start(): void {
    this.#runs = true
    this.#begun = this.#parts.deps.clock.now()
    this.#tick()
    this.schedule()
  }

  /** Halts, and resolves when the write in flight has finished. */
  async stop(): Promise<void> {
    this.halt()
    await this.writer.stop()
  }

  /** Starts no further work. */
  halt(): void {
    this.#runs = false
    this.applier.stop()
  }

  /** Schedules a turn, unless one is already scheduled. */
  schedule(): void {
    if (this.#turnDue || !this.#runs) return
    this.#turnDue = true
    this.#parts.deps.clock.defer(() => {
      this.#turnDue = false
      this.#turn()
    })
  }

  step(messages: readonly Message[]): void {
    this.#guard(() => {
      for (const message of messages) {
        // A snapshot message is valid only together with its data; see `stepNow`.
        if (message.type === 'snapshot') continue
        const isProposal = message.type === 'propose'
        this.#parts.raft.step(
          isProposal ? { ...message, entries: this.#timed(message.entries) } : message,
        )
      }
      this.schedule()
    })
  }

  /**
   * Handles messages that certainly reached no peer. This member's own proposals in them are
   * retried on the next tick rather than at once, because the link to the leader is down.
   */
  undelivered(messages: readonly Message[]): void {
    const self = this.#status.id
    const lost = messages.flatMap((message) =>
      message.type === 'propose' && message.from === self
        ? message.entries.map((entry) => entry.data)
        : [],
    )
    if (lost.length === 0) return
    this.#forwardingPaused = true
    this.#parts.proposals.giveBack(new Set(lost))
  }

  /** Steps the message of a received snapshot, and runs a turn before returning. */
  stepNow(message: Message): void {
    this.#guard(() => {
      this.#parts.raft.step(message)
      this.#turn()
    })
  }

  /** Calls into Raft, then schedules a turn. */
  tell(report: (raft: Raft) => void): void {
    this.#guard(() => {
      report(this.#parts.raft)
      this.schedule()
    })
  }

  /** A received snapshot now covers everything up to `index`. */
  stateReplaced(index: number): void {
    this.applier.dropTo(index)
    this.#parts.reads.applied()
  }

  /** Continues applying after a flush of the state. */
  resumeApplying(): void {
    this.applier.resume()
  }

  onLeaderChange(listener: (leader: bigint) => void): () => void {
    this.#leaderListeners.add(listener)
    return () => this.#leaderListeners.delete(listener)
  }

  /** Resolves on a change to a `wanted` leader. Rejects with `timeout` when aborted. */
  leaderIs(wanted: (leader: bigint) => boolean, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        unlisten()
        signal.removeEventListener('abort', onAbort)
      }
      const onAbort = (): void => {
        end()
        reject(new MemberError('timeout', 'leadership did not move in time'))
      }
      const unlisten = this.onLeaderChange((leader) => {
        if (leader === NOBODY || !wanted(leader)) return
        end()
        resolve()
      })
      signal.addEventListener('abort', onAbort, { once: true })
    })
  }

  #tick(): void {
    const { clock } = this.#parts.deps
    const { electionMs, heartbeatMs } = this.#parts.options
    const isSlow = this.#mayTickSlowly()
    this.#ticksSlowly = isSlow
    this.#nextTick = undefined
    if (isSlow && this.#status.applied === this.#appliedAtTick) return
    const waitMs = isSlow ? electionMs : heartbeatMs
    const due = clock.now() + waitMs
    const tick = (): void => {
      // Late means two intervals after the previous tick, as in etcd.
      const late = clock.now() - due > heartbeatMs
      if (late && this.#status.role === 'leader') this.#lateHeartbeats += 1
      this.#forwardingPaused = false
      this.#appliedAtTick = this.#status.applied
      this.#parts.raft.tick()
      this.#events.ticked()
      this.#tick()
      this.schedule()
    }
    this.#nextTick = clock.after(waitMs, () => this.#guard(tick))
  }

  /**
   * A lone leader sends no heartbeats and cannot be deposed, and waking up is most of what an idle
   * member costs. Auth tokens do need the ticks, which are their clock.
   */
  #mayTickSlowly(): boolean {
    const { id, progress, role } = this.#status
    const isAlone = role === 'leader' && progress.length === 1 && progress[0]?.id === id
    return isAlone && !this.#parts.storage.machine.auth.enabled
  }

  /** Ticks again after a write, and at the heartbeat interval once that is needed. */
  #resumeTicks(): void {
    if (!this.#ticksSlowly) return
    if (!this.#mayTickSlowly()) {
      this.#nextTick?.cancel()
      this.#events.ticked()
      this.#tick()
    } else if (this.#nextTick === undefined) this.#tick()
  }

  /** An exception from Raft is a broken invariant, so the member must stop. */
  #guard(act: () => void): void {
    if (!this.#runs) return
    try {
      act()
    } catch (error) {
      this.#events.fatal(error)
    }
  }

  #turn(): void {
    const { raft, reads } = this.#parts
    this.#guard(() => {
      this.#turning = true
      this.#tellTime()
      this.#propose()
      reads.ask()
      while (raft.hasReady() && this.#runs) this.#perform(raft.ready())
      this.#turning = false
      this.#noteStatus()
      if (this.#runs) this.#resumeTicks()
      // What this turn has applied has left the window.
      if (this.#parts.proposals.mayRelease) this.schedule()
    })
  }

  /** The read lease is measured in real time: a delayed or paused process has missed ticks. */
  #tellTime(): void {
    const { options, raft, deps } = this.#parts
    if (options.readMode !== 'lease') return
    raft.passed(Math.floor((deps.clock.now() - this.#begun) / options.heartbeatMs))
  }

  #propose(): void {
    const { proposals, raft } = this.#parts
    proposals.release(this.backlog > 0)
    if (proposals.queued === 0) return
    // A leader that was just deposed must not forward proposals that it made as leader.
    this.#noteStatus()
    if (this.#forwardingPaused) return
    proposals.dropAborted()
    while (proposals.queued > 0) {
      // A follower forwards each batch as one message, so the message limit applies.
      const queued = proposals.first(LIMITS.messageBytes)
      const refusal = raft.propose(this.#timed(queued))
      if (refusal !== undefined) return this.#proposalRefused(refusal)
      proposals.taken(queued.length, this.#status.term)
    }
  }

  /** Only the leader dates proposals, whether they are its own or were forwarded to it. */
  #timed(proposals: readonly RaftProposal[]): readonly RaftProposal[] {
    const { raft, clusterClock } = this.#parts
    const term = raft.leaderTerm()
    if (term === undefined) return proposals
    const time = clusterClock.entryTime(term)
    return time === undefined ? proposals : withEntryTime(proposals, { term, time })
  }

  #proposalRefused(refusal: ProposalRefusal): void {
    const { proposals } = this.#parts
    switch (refusal) {
      case 'noLeader':
      case 'notMember':
      case 'confPending':
        // The requests stay queued until there is a leader or this member has joined, or they time
        // out.
        return
      case 'tooMuch':
        return proposals.refuseQueued(
          new MemberError('tooManyRequests', 'too many entries are waiting to be committed'),
        )
    }
  }

  #perform(ready: Ready): void {
    const { reads } = this.#parts
    this.#send(ready.messages)
    if (ready.write?.snapshot !== undefined) this.#parts.snapshots.wanted()
    if (ready.write !== undefined) this.writer.enqueue(ready.write)
    reads.answered(ready.reads)
    reads.dropped(ready.readsDropped)
    if (ready.committed.length > 0) this.applier.enqueue(ready.committed)
  }

  #send(messages: readonly Message[]): void {
    const small = messages.filter((message) => message.type !== 'snapshot')
    if (small.length > 0) this.#parts.transport.send(small)
    for (const message of messages) {
      if (message.type === 'snapshot') this.#parts.snapshots.send(message)
    }
  }

  #noteStatus(): void {
    // Applying may just have stopped the member, which then must not start leading.
    if (!this.#runs) return
    const before = this.#status
    this.#status = this.#parts.raft.status()
    const { leader, role, term } = this.#status
    if (role !== 'leader' || term !== before.term) this.#events.follows()
    // The term's first entry may have been applied in the same turn as the election.
    if (role === 'leader' && term === this.#appliedTerm) this.#events.leads()
    if (leader === NOBODY && isOnlyVoter(this.#status)) this.tell((raft) => raft.campaign())
    if (leader === before.leader) return
    this.#forwardingPaused = false
    const { log } = this.#parts.deps
    if (leader === NOBODY) log.info('there is no leader', { term })
    else log.info('the leader changed', { leader: leader.toString(16), term })
    for (const listener of this.#leaderListeners) listener(leader)
    if (leader !== NOBODY) this.schedule()
  }

  #persisted(writes: readonly RaftStorageWrite[]): void {
    if (!this.#runs) return
    for (const write of writes) {
      this.#parts.raft.persisted(write)
      this.#send(write.replies)
    }
    this.#turn()
  }

  #applyConf(entry: ConfEntry): void {
    const { proposals, raft, deps } = this.#parts
    const context = entry.data.length === 0 ? undefined : contextCodec.decode(entry.data)
    const change = { steps: entry.change.steps, record: context }
    const { machine } = this.#parts.storage
    const outcome = machine.applyConf(entry.index, entry.term, change, (accepted) =>
      raft.applyConf(accepted ? entry.change : undefined),
    )
    if (outcome !== undefined && 'refusal' in outcome) {
      deps.log.warn('refused a membership change', { error: errorText(outcome.refusal) })
    }
    this.#events.membersChanged()
    if (outcome !== undefined) proposals.settle(context?.requestId ?? 0n, outcome)
  }

  #sliceDone(index: number, term: number): void {
    const { proposals, raft, reads, storage } = this.#parts
    raft.applied(index)
    storage.raftLog.applied(index)
    if (term > this.#appliedTerm) {
      this.#appliedTerm = term
      proposals.termApplied(term)
    }
    reads.applied()
    this.#events.applied()
    // A running turn continues until Raft has nothing left to do.
    if (!this.#turning) this.schedule()
  }
}

/** A sole voter need not wait for an election timeout. */
function isOnlyVoter({ conf, id, role }: RaftStatus): boolean {
  const others = [...conf.voters, ...conf.votersOutgoing].some((voter) => voter !== id)
  return role === 'follower' && conf.voters.length === 1 && !others
}
