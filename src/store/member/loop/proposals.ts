import type { ApplyOutcome, ApplyReply } from '../../state/apply/index.ts'
import {
  EMPTY_BYTES,
  Fifo,
  Later,
  type Clock,
  type Random,
  type Timer,
} from '../../../base/index.ts'
import { MemberError, TOO_MANY_REQUESTS, type Caller } from '../api.ts'
import type { LoadAccount } from '../load/accounts.ts'
import { Measure } from '../load/counts.ts'
import { CROWD, OverloadDetector } from './overload-detector.ts'
import { PendingProposal } from './pending-proposal.ts'
import { WriteGate } from './write-gate.ts'
import type { WriteWindow } from './write-window.ts'

/** How many finished requests may stay queued behind unfinished ones. */
const OVER_MAX = 1024

/** A shared instance: under overload, capturing a stack trace per error would dominate the CPU. */
const TOO_LATE = new MemberError('timeout', 'the request was not applied in time')

export interface ProposalLimits {
  /**
   * How long a caller waits for its request to be applied (etcd: 5 s and two election timeouts).
   */
  readonly timeoutMs: number
  /** The bytes of requests that may wait for Raft. More are refused with `tooManyRequests`. */
  readonly queueBytesMax: number
}

/**
 * Tracks this member's requests from the call until their entries are applied here.
 *
 * A client's request first passes the {@link WriteGate}; the member's own, such as the expiry of a
 * lease, do not wait there. A request then stays queued until Raft accepts it, which needs a known
 * leader. It ends when its entry is applied, when it times out, or when an entry of a later term
 * than its own is applied. In the last case it was lost with the old leader, but may still be
 * applied if that member returns and forwards it.
 *
 * Ids count up from a random base, so pending requests are sorted by id. They nearly always finish
 * in that order, so the next one to finish is at or near the front.
 */
export class Proposals {
  failed = 0
  readonly #clock: Clock
  readonly #limits: ProposalLimits
  readonly #idBefore: bigint
  #sequence = 0
  /** Sorted by sequence. A finished request is removed when it reaches the front. */
  readonly #waiting = new Fifo<PendingProposal>()
  #pending = 0
  readonly #window: WriteWindow
  readonly #gate: WriteGate
  /** Requests for the next turn of Raft, in order. Finished ones are removed likewise. */
  readonly #queue = new Fifo<PendingProposal>()
  #queued = 0
  /** The bytes of the held and the queued requests. */
  #queueBytes = 0
  readonly #congestion: OverloadDetector
  /** One timer for all requests: a timer each would cost more than the request. */
  #expiry: Timer | undefined

  constructor(clock: Clock, random: Random, limits: ProposalLimits, window: WriteWindow) {
    this.#clock = clock
    this.#limits = limits
    this.#congestion = new OverloadDetector(limits.timeoutMs)
    this.#idBefore = random.next64() >> 1n
    this.#window = window
    this.#gate = new WriteGate(this.#window)
  }

  /** Returns an id that is unique on this member. Its base is random per member and start. */
  newId(): bigint {
    this.#sequence += 1
    return this.#idBefore + BigInt(this.#sequence)
  }

  get pending(): number {
    return this.#pending
  }

  get queued(): number {
    return this.#queued
  }

  /** The requests that wait for their clients' turns. */
  get held(): number {
    return this.#gate.held
  }

  /** Whether `release` would queue a request. */
  get mayRelease(): boolean {
    return this.#gate.isOpen
  }

  /**
   * Holds floods back until `resume`. It also halves the window, because a flood would refill a
   * large one at once, and so make up for the pause.
   */
  brake(): void {
    this.#gate.isPaused = true
    this.#window.halve()
  }

  resume(): void {
    this.#gate.isPaused = false
  }

  /**
   * Whether a new request must be refused, because it would time out behind the pending ones, or
   * because many wait while the member `isFarBehind` with applying. If another client has queued
   * more, one of that client's requests is refused in its place.
   */
  isCrowdedFor(account: LoadAccount | undefined, isFarBehind: boolean): boolean {
    const isCrowded =
      (isFarBehind && this.#gate.held >= CROWD) ||
      this.#congestion.refuses(this.#clock.now(), this.#pending)
    return isCrowded && !this.#evictFor(account)
  }

  /**
   * Queues an encoded request, which must carry the newest id. Settles with its apply result.
   * `operations` are those of a transaction.
   */
  add(data: Uint8Array, caller: Caller, account?: LoadAccount, operations = 0): Later<ApplyReply> {
    if (caller.aborted) return Later.failed(cancelled())
    const request = this.#wait(data, caller, account, operations)
    this.#queueBytes += data.length
    if (account === undefined || this.#gate.offer(request, account.connection.path)) {
      this.#enqueue(request)
    } else account.add(Measure.delayed, 1)
    while (this.#queueBytes > Math.max(this.#limits.queueBytesMax, data.length)) {
      const refused = this.#gate.evict() ?? request
      this.#refuse(refused)
      if (refused === request) break
    }
    return request
  }

  /** Tracks a request with the newest id that the leader gave to Raft directly, in `term`. */
  handed(data: Uint8Array, term: number): Later<ApplyReply> {
    const request = this.#wait(data, { aborted: false }, undefined, 0)
    request.stage = 'proposed'
    request.proposedTerm = term
    return request
  }

  /**
   * Queues the held requests for which the window has room. While the member `isBehind` with
   * applying, a wider window would only add to its backlog.
   */
  release(isBehind: boolean): void {
    if (this.#gate.held === 0) return
    if (!this.#gate.isOpen && !isBehind) this.#window.widenIfStalled()
    for (let request = this.#gate.next(); request !== undefined; request = this.#gate.next()) {
      this.#enqueue(request)
      this.#gate.left()
    }
  }

  /** Drops queued requests whose callers have cancelled. */
  dropAborted(): void {
    const gone: PendingProposal[] = []
    for (let at = 0; at < this.#queue.length; at++) {
      const request = this.#queue.at(at)
      if (request?.caller.aborted === true) gone.push(request)
    }
    for (const request of gone) this.#fail(request, cancelled())
  }

  /** The oldest queued requests that fit in `bytesMax`, and at least one. */
  first(bytesMax: number): PendingProposal[] {
    const found: PendingProposal[] = []
    let bytes = 0
    for (let at = 0; at < this.#queue.length; at++) {
      const request = this.#queue.at(at)
      if (request?.stage !== 'queued') continue
      bytes += request.data.length
      if (bytes > bytesMax && found.length > 0) break
      found.push(request)
    }
    return found
  }

  /** Records that the first `count` queued requests were handed to Raft in `term`. */
  taken(count: number, term: number): void {
    for (let left = count; left > 0;) {
      const request = this.#queue.shift()
      if (request === undefined) return
      if (request.stage !== 'queued') continue
      left -= 1
      this.#queued -= 1
      this.#queueBytes -= request.data.length
      request.stage = 'proposed'
      request.proposedTerm = term
    }
  }

  /** Requeues requests that certainly reached no leader. They keep their deadlines. */
  giveBack(undelivered: ReadonlySet<Uint8Array>): void {
    for (const request of this.#waiting) {
      if (request.stage !== 'proposed' || !undelivered.has(request.data)) continue
      this.#queueBytes += request.data.length
      this.#enqueue(request)
    }
  }

  /** Fails all queued requests. */
  refuseQueued(error: MemberError): void {
    for (const request of [...this.#queue]) this.#fail(request, error)
  }

  /**
   * Answers a request whose entry was applied, and returns it if it was pending. See
   * `WriteWindow.leave` for `committedAt`.
   */
  settle(id: bigint, outcome: ApplyOutcome, committedAt?: number): PendingProposal | undefined {
    const sequence = Number(id - this.#idBefore)
    if (sequence < 1 || sequence > this.#sequence) return undefined
    const request = this.#find(sequence)
    if (OverloadDetector.concerns(this.#pending)) {
      // A light client's request has overtaken the queue, so the oldest one tells its length. A
      // request that has timed out is forgotten, but counts for the throughput.
      const oldest = request === undefined ? undefined : this.#waiting.at(0)
      this.#congestion.applied(this.#clock.now(), oldest?.arrivedAt ?? -Infinity)
    }
    if (request === undefined || request.stage === 'answered') return undefined
    this.#window.leave(request.position, committedAt)
    this.#end(request)
    if ('reply' in outcome) request.settle(outcome.reply)
    else request.fail(outcome.refusal)
    return request
  }

  /** The first entry of `term` is applied: fails the requests proposed in earlier terms. */
  termApplied(term: number): void {
    const isLost = ({ stage, proposedTerm }: PendingProposal): boolean =>
      stage === 'proposed' && proposedTerm < term
    for (const request of [...this.#waiting].filter(isLost)) {
      const text = 'the leader changed before it was applied'
      this.#fail(request, new MemberError('leaderChanged', text))
    }
  }

  /** Fails every pending request. */
  failAll(error: MemberError): void {
    this.#expiry?.cancel()
    this.#expiry = undefined
    for (const request of [...this.#waiting]) this.#fail(request, error)
  }

  /** Tries the front first, which nearly always matches, then does a binary search. */
  #find(sequence: number): PendingProposal | undefined {
    let low = 0
    let high = this.#waiting.length
    let request = this.#waiting.at(0)
    while (low < high && request?.sequence !== sequence) {
      const middle = (low + high) >>> 1
      request = this.#waiting.at(middle)
      if ((request?.sequence ?? Infinity) < sequence) low = middle + 1
      else high = middle
    }
    return request?.sequence === sequence ? request : undefined
  }

  #wait(
    data: Uint8Array,
    caller: Caller,
    account: LoadAccount | undefined,
    operations: number,
  ): PendingProposal {
    const request = new PendingProposal(
      this.#sequence,
      data,
      caller,
      account,
      this.#clock.now(),
      operations,
    )
    this.#waiting.push(request)
    this.#pending += 1
    this.#expiry ??= this.#clock.after(this.#limits.timeoutMs, () => this.#expire())
    return request
  }

  #enqueue(request: PendingProposal): void {
    request.stage = 'queued'
    this.#queue.push(request)
    this.#queued += 1
  }

  #evictFor(account: LoadAccount | undefined): boolean {
    if (account !== undefined && this.#gate.isHeavy(account.connection.path)) return false
    const evicted = this.#gate.evict()
    if (evicted !== undefined) this.#refuse(evicted)
    return evicted !== undefined
  }

  #refuse(request: PendingProposal): void {
    request.account?.add(Measure.refused, 1)
    this.#end(request)
    request.fail(TOO_MANY_REQUESTS)
  }

  #fail(request: PendingProposal, error: MemberError): void {
    if (request.stage === 'answered') return
    this.#end(request)
    this.failed += 1
    request.fail(error)
  }

  #end(request: PendingProposal): void {
    const { stage, data } = request
    request.stage = 'answered'
    request.data = EMPTY_BYTES
    if (stage !== 'proposed') this.#queueBytes -= data.length
    if (stage === 'queued') this.#queued -= 1
    if (stage === 'held') this.#gate.left()
    this.#pending -= 1
    if (this.#pending === this.#gate.held) this.#window.empty()
    tidy(this.#waiting, this.#pending)
    tidy(this.#queue, this.#queued)
  }

  /** All requests have the same timeout, so they expire in arrival order. */
  #expire(): void {
    this.#expiry = undefined
    const now = this.#clock.now()
    for (let first = this.#waiting.at(0); first !== undefined; first = this.#waiting.at(0)) {
      const due = first.arrivedAt + this.#limits.timeoutMs
      if (due > now) {
        this.#expiry ??= this.#clock.after(due - now, () => this.#expire())
        return
      }
      this.#fail(first, TOO_LATE)
    }
  }
}

/** Removes finished requests: at once from the front, and from the middle when they pile up. */
function tidy(requests: Fifo<PendingProposal>, live: number): void {
  while (requests.at(0)?.stage === 'answered') requests.shift()
  if (requests.length > 2 * live + OVER_MAX) requests.filter(({ stage }) => stage !== 'answered')
}

function cancelled(): MemberError {
  return new MemberError('cancelled', 'the caller cancelled the request')
}
