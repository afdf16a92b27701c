import type { ApplyOutcome } from '../../state/apply/index.ts'
import { Fifo, type Clock, type Log } from '../../../base/index.ts'
import { codec, type InternalRaftRequest } from '../../../proto/index.ts'
import type { Entry } from '../../raft/core/index.ts'
import { ApplyTimes, type RequestKindHistograms } from '../metrics/apply-times.ts'
import { LIMITS } from '../limits.ts'
import { Measure } from '../load/counts.ts'
import { writeReplyBytes } from '../load/request-keys.ts'
import type { MemberDeps } from '../options.ts'
import type { PendingProposal } from './pending-proposal.ts'

const requestCodec = codec('etcdserverpb.InternalRaftRequest')

type ConfEntry = Extract<Entry, { type: 'conf' }>

type AnsweredRequest = Pick<PendingProposal, 'account' | 'arrivedAt'>

/** The applier's dependencies. All calls are synchronous. */
export interface RaftEntryApplierHost {
  /** An entry that takes longer than this to apply is counted and logged. */
  readonly slowMs: number
  /** Applies one request; undefined is the empty entry of a new leader. */
  applyNormal(entry: Entry, request: InternalRaftRequest | undefined): ApplyOutcome | undefined
  applyConf(entry: ConfEntry): void
  /** Answers the request with this id, and returns it if it waits on this member. */
  settle(id: bigint, outcome: ApplyOutcome, committedAt: number): AnsweredRequest | undefined
  /** A slice ended at this entry. The host releases reads, serves watchers and notifies Raft. */
  sliceDone(index: number, term: number): void
  /** Whether applying must wait for a flush. The host calls `resume` after the flush. */
  overloaded(): boolean
  fatal(error: unknown): void
}

/**
 * Applies committed entries in order, in slices of a few milliseconds so that a long backlog does
 * not keep heartbeats waiting.
 */
export class Applier {
  /** Entries that took longer than the host's `slowMs`. */
  slow = 0
  readonly times = new ApplyTimes()
  readonly #clock: Clock
  readonly #host: RaftEntryApplierHost
  readonly #log: Log
  readonly #queue = new Fifo<Entry>()
  /** The batches that their first slice did not finish, and when each began to wait. */
  readonly #batches = new Fifo<{ readonly lastIndex: number; readonly at: number }>()
  /** The request of the last applied entry, if its caller waited on this member. */
  #answered: AnsweredRequest | undefined = undefined
  /** When applying began to wait for a flush; infinite while it does not wait. */
  #heldSince = Infinity
  #scheduled = false
  #stopped = false

  constructor({ clock, log }: Pick<MemberDeps, 'clock' | 'log'>, host: RaftEntryApplierHost) {
    this.#clock = clock
    this.#log = log
    this.#host = host
  }

  /** Entries not yet applied. */
  get backlog(): number {
    return this.#queue.length
  }

  /** Since when the oldest entry has waited for a later slice; Infinity if none has to. */
  get waitingSince(): number {
    return this.#batches.at(0)?.at ?? Infinity
  }

  /**
   * How long applying has been blocked on a flush of the state, or 0. A slow flush does not count
   * until the memory limit is reached, because the log already holds the entries.
   */
  get stalledMs(): number {
    return Math.max(this.#clock.now() - this.#heldSince, 0)
  }

  /** Takes the next committed entries and applies what fits into one slice at once. */
  enqueue(entries: readonly Entry[]): void {
    for (const entry of entries) this.#queue.push(entry)
    if (!this.#scheduled) this.#slice()
    const last = this.backlog === 0 ? undefined : entries.at(-1)
    if (last !== undefined) this.#batches.push({ lastIndex: last.index, at: this.#clock.now() })
  }

  /** Continues after a flush. */
  resume(): void {
    this.#heldSince = Infinity
    if (!this.#scheduled) this.#slice()
  }

  /** Drops the queued entries that a received snapshot already covers. */
  dropTo(index: number): void {
    this.#queue.filter((entry) => entry.index > index)
    this.#heldSince = Infinity
  }

  stop(): void {
    this.#stopped = true
    this.#queue.filter(() => false)
  }

  #slice(): void {
    if (this.#stopped || this.backlog === 0) return
    let now = this.#clock.now()
    if (this.#host.overloaded()) {
      this.#heldSince = Math.min(this.#heldSince, now)
      return
    }
    this.#heldSince = Infinity
    const end = now + LIMITS.sliceMs
    let last: Entry | undefined
    try {
      do {
        const next = this.#queue.shift()
        if (next === undefined) break
        last = next
        if (this.#batches.length > 0) this.#dropBatchesTo(last.index - 1)
        const times = this.#apply(last)
        const before = now
        now = this.#clock.now()
        if (now - before > this.#host.slowMs) {
          this.slow += 1
          this.#log.warn('apply request took too long', {
            index: last.index,
            'took-ms': Math.round(now - before),
          })
        }
        times?.applying.note(now - before)
        if (this.#answered === undefined) continue
        const { account, arrivedAt } = this.#answered
        times?.answering.note(now - arrivedAt)
        account?.add(Measure.busyMs, now - before)
        account?.add(Measure.writeMs, now - arrivedAt)
        account?.add(Measure.writes, 1)
      } while (this.backlog > 0 && now < end && !this.#host.overloaded())
      if (last !== undefined) this.#sliceDone(last)
    } catch (error) {
      this.stop()
      this.#host.fatal(error)
      return
    }
    if (this.backlog === 0 || this.#scheduled) return
    this.#scheduled = true
    this.#clock.defer(() => {
      this.#scheduled = false
      this.#slice()
    })
  }

  #sliceDone({ index, term }: Entry): void {
    this.#dropBatchesTo(index)
    this.#host.sliceDone(index, term)
  }

  #dropBatchesTo(index: number): void {
    while ((this.#batches.at(0)?.lastIndex ?? Infinity) <= index) this.#batches.shift()
  }

  /** Returns the histograms in which to record the entry's duration. */
  #apply(entry: Entry): RequestKindHistograms | undefined {
    this.#answered = undefined
    if (entry.type === 'conf') {
      this.#host.applyConf(entry)
      return undefined
    }
    if (entry.data.length === 0) {
      this.#host.applyNormal(entry, undefined)
      return undefined
    }
    // The request shares the entry's memory, so code that retains a part of it must copy it.
    const request = requestCodec.decodeShared(entry.data)
    const outcome = this.#host.applyNormal(entry, request)
    if (outcome === undefined) return undefined
    const id = request.header?.ID
    if (id !== undefined) this.#answered = this.#host.settle(id, outcome, this.waitingSince)
    if ('reply' in outcome)
      this.#answered?.account?.add(Measure.sentBytes, writeReplyBytes(outcome.reply))
    return this.times.of(request, outcome)
  }
}
