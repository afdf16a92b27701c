import { MemberError } from '../api.ts'
import type { MemberContext } from '../context.ts'
import type { RaftLoop } from './raft-loop.ts'
import { stallCause, StallMeter } from './stall-meter.ts'

/** The time allowed for one flush of the state, which may be as large as the memory limit. */
const STATE_WRITE_MS = 10_000

const STALL_WARNINGS = {
  disk: 'the disk has not completed a write in time: transferring leadership',
  cpu: 'this process is short of CPU or was paused, so a write is late: transferring leadership',
} as const

export interface LeaderHandoverParts extends MemberContext {
  readonly loop: RaftLoop
}

/**
 * Transfers leadership when the leader stops or its writes stall. Otherwise the followers would
 * wait an election timeout in the first case, and forever in the second, since heartbeats continue.
 */
export class LeaderHandover {
  readonly #parts: LeaderHandoverParts
  readonly #logStall: StallMeter
  readonly #stateStall: StallMeter
  /** The target of the current transfer. */
  #transferee: { readonly id: bigint; readonly lost: () => void } | undefined

  /** When a stall last caused a transfer attempt. */
  #triedAt = -Infinity
  /** The last tick at which this member was not the leader. */
  #ledSince = -Infinity

  constructor(parts: LeaderHandoverParts) {
    this.#parts = parts
    this.#logStall = new StallMeter(parts.options.heartbeatMs)
    this.#stateStall = new StallMeter(parts.options.heartbeatMs)
  }

  /** Checks for stalled writes. Called once per heartbeat interval. */
  ticked(): void {
    const { deps, options, loop } = this.#parts
    const now = deps.clock.now()
    const isLeader = loop.status.role === 'leader'
    if (!isLeader) this.#ledSince = now
    this.#logStall.sample(now, loop.writer.stalledMs)
    // A load that saturates one disk saturates the next leader's too: give each the full time.
    this.#stateStall.sample(now, Math.min(loop.applier.stalledMs, now - this.#ledSince))
    if (!isLeader || loop.status.progress.length === 1) return
    const isLogStalled = this.#logStall.waitedMs >= options.electionMs
    const stall = isLogStalled ? this.#logStall : this.#stateStall
    const limitMs = isLogStalled ? options.electionMs : STATE_WRITE_MS
    if (stall.waitedMs < limitMs || now - this.#triedAt < options.electionMs) return
    this.#triedAt = now
    deps.log.warn(STALL_WARNINGS[stallCause(stall, limitMs)], {
      write: isLogStalled ? 'log' : 'state',
      'waited-ms': Math.round(stall.waitedMs),
      'event-loop-delay-ms': Math.round(stall.loopDelayMs),
    })
    void this.run()
  }

  /** Resolves when another member leads or all candidates have failed. A no-op on a follower. */
  async run(): Promise<void> {
    const { identity, transport, deps, loop } = this.#parts
    const { role, progress } = loop.status
    if (role !== 'leader') return
    const candidates = progress
      .filter((peer) => peer.id !== identity.id && !peer.learner && peer.recentActive)
      .toSorted((a, b) => b.matched - a.matched)
    for (const { id } of candidates) {
      if (loop.status.role !== 'leader') return
      // When the whole cluster is stopping, candidates disconnect during this loop.
      if (transport.peers().find((peer) => peer.id === id)?.upSince === undefined) continue
      if (await this.#to(id)) {
        deps.log.info('handed leadership over', { to: id.toString(16) })
        return
      }
    }
    if (candidates.length > 0) deps.log.warn('no member accepted the leadership transfer')
  }

  /** Transfers leadership to `to` and resolves once it leads; see `Member.moveLeader`. */
  async move(to: bigint, signal: AbortSignal): Promise<void> {
    const { identity, loop } = this.#parts
    const { role, progress } = loop.status
    if (role !== 'leader') throw new MemberError('notLeader', 'this is not the leader')
    const target = progress.find((peer) => peer.id === to)
    if (target === undefined || target.learner) {
      throw new MemberError('badTransferee', 'leadership can go to voting members only')
    }
    if (to === identity.id) return
    loop.tell((raft) => raft.transferLeader(to))
    await loop.leaderIs((leader) => leader === to, signal)
  }

  /** Abandons a transfer to this peer, because messages to it are being lost. */
  unreachable(id: bigint): void {
    if (this.#transferee?.id === id) this.#transferee.lost()
  }

  /** Returns whether another member became leader. Raft gives up after an election timeout. */
  async #to(id: bigint): Promise<boolean> {
    const { identity, deps, options, loop } = this.#parts
    const limit = new AbortController()
    const timer = deps.clock.after(options.electionMs, () => limit.abort())
    this.#transferee = { id, lost: () => limit.abort() }
    try {
      loop.tell((raft) => raft.transferLeader(id))
      await loop.leaderIs((leader) => leader !== identity.id, limit.signal)
      return true
    } catch (error) {
      if (error instanceof MemberError) return false
      throw error
    } finally {
      timer.cancel()
      this.#transferee = undefined
    }
  }
}
