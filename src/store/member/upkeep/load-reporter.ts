import { errorText, Fifo } from '../../../base/index.ts'
import type { RaftStatus } from '../../raft/core/index.ts'
import type { Member } from '../api.ts'
import type { MemberContext } from '../context.ts'
import { LOAD_HISTORY_MS, LOAD_STEP_MS } from '../load/history.ts'
import type { DiskReport, MemberLoadAnswer, MemberLoadReport, PeerReport } from '../load/report.ts'
import { countWatches, laggingWatches } from '../load/watches.ts'
import type { PeerCall, PeerCalls } from '../loop/peer-calls.ts'
import type { Replication } from '../loop/replication.ts'

const REPORT_CALL: PeerCall<{ readonly periodMs: number }, MemberLoadReport> = {
  name: 'load/report',
}
/** JSON turns Infinity into null. */
const LIGHTEST_CALL: PeerCall<void, { readonly cost: number | null }> = { name: 'load/lightest' }
/** How long the times of the log's entries are remembered. */
const LOG_TIMES_MS = 60_000

type LoadReporterHost = Pick<Member, 'load' | 'members' | 'status' | 'watchHub'>

/** Tells the other members about this member's load, and asks them about theirs. */
export class LoadReporter {
  readonly #context: MemberContext
  readonly #member: LoadReporterHost
  readonly #replication: Replication
  readonly #peerCalls: PeerCalls
  readonly #startedAt: number
  /** The log's last index at each tick at which it had changed. */
  readonly #logTimes = new Fifo<{ readonly at: number; readonly lastIndex: number }>()

  constructor(
    context: MemberContext,
    member: LoadReporterHost,
    replication: Replication,
    peerCalls: PeerCalls,
  ) {
    this.#context = context
    this.#member = member
    this.#replication = replication
    this.#peerCalls = peerCalls
    const { clock } = context.deps
    this.#startedAt = clock.now()
    peerCalls.serve(REPORT_CALL, ({ periodMs }) => this.own(periodMs))
    peerCalls.serve(LIGHTEST_CALL, () => ({ cost: member.load.mix.lightestCost(clock.now()) }))
  }

  /** Called at each tick of Raft. */
  ticked(): void {
    const times = this.#logTimes
    const { lastIndex } = this.#replication.loop.status
    if (times.length > 0 && times.at(times.length - 1)?.lastIndex === lastIndex) return
    const at = this.#context.deps.clock.now()
    times.push({ at, lastIndex })
    while ((times.at(1)?.at ?? at) < at - LOG_TIMES_MS) times.shift()
  }

  /** See `ClientMix`. A peer that gives no answer has no client to protect. */
  lightestOfPeers(): Promise<number[]> {
    const ask = async ({ id }: { readonly id: bigint }): Promise<number> => {
      const answer = await this.#peerCalls.ask(id, LIGHTEST_CALL, undefined).catch(() => undefined)
      return answer?.cost ?? Infinity
    }
    return Promise.all(this.#context.transport.peers().map(ask))
  }

  /** See `Member.clusterLoad`. */
  cluster(periodMs: number): Promise<MemberLoadAnswer[]> {
    const answers = this.#member.members().map(async ({ ID: id, name }) => {
      if (id === this.#context.identity.id) return { id, name, report: this.own(periodMs) }
      try {
        return { id, name, report: await this.#peerCalls.ask(id, REPORT_CALL, { periodMs }) }
      } catch (error) {
        return { id, name, error: errorText(error) }
      }
    })
    return Promise.all(answers)
  }

  /** See `Member.ownLoad`. */
  own(periodMs: number): MemberLoadReport {
    const { load, watchHub } = this.#member
    const { raft, dbSizeInUse, quotaBytes } = this.#member.status()
    const now = this.#context.deps.clock.now()
    // The step under way counts for as much as has passed of it.
    const partMs = now % LOAD_STEP_MS
    const wanted = Math.round((Math.min(periodMs, LOAD_HISTORY_MS) - partMs) / LOAD_STEP_MS)
    const count = Math.max(wanted, 1)
    const coveredMs = Math.min(count * LOAD_STEP_MS + partMs, now - this.#startedAt)
    return {
      coveredMs,
      steps: load.steps(count),
      watches: countWatches(load.watches),
      lagging: laggingWatches(load.watches, watchHub.revision),
      isLeader: raft.role === 'leader',
      queuedWrites: this.#replication.proposals.held,
      disk: this.#disk(now - coveredMs),
      peers: this.#peers(raft, now),
      dbSizeInUse,
      quotaBytes,
      limits: load.refreshLimits(),
    }
  }

  #disk(since: number): DiskReport {
    const { recentSyncs, stalledMs } = this.#replication.loop.writer
    const syncs = recentSyncs.since(since)
    const medianMs = syncs[syncs.length >> 1] ?? 0
    return { syncs: syncs.length, medianMs, longestMs: syncs.at(-1) ?? 0, stalledMs }
  }

  #peers({ lastIndex, progress }: RaftStatus, now: number): PeerReport[] {
    return this.#context.transport.peers().map(({ id, upSince, roundTripMs = 0 }) => {
      const matched = progress.find((peer) => peer.id === id)?.matched ?? lastIndex
      const firstLacked = [...this.#logTimes].find((time) => time.lastIndex > matched)
      return {
        id: String(id),
        isUp: upSince !== undefined,
        roundTripMs,
        behindEntries: lastIndex - matched,
        behindMs: Math.min(now - (firstLacked?.at ?? now), LOG_TIMES_MS),
      }
    })
  }
}
