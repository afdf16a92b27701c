import type { PriorityLevelConfigurationSpec } from '../../api/generated/flowcontrol.ts'
import { FairSeatQueue, type FlowControlSeatRequest, type FlowLimits } from './fair-seat-queue.ts'

/** The seats of one priority level, and its terms. */
export class PriorityLevelState {
  readonly seats: FairSeatQueue
  /** How many of its own seats others may use while it does not. */
  lendable = 0
  /** How many seats of others it may use. */
  borrowable = 0
  /** How many requests of one flow may wait; 0 for a level that rejects. */
  flowQueueLength = 0

  constructor(limits: FlowLimits, canBorrow: () => boolean) {
    this.seats = new FairSeatQueue(limits, () => this.borrowed < this.borrowable && canBorrow())
  }

  /** Negative while seats of its own are free. */
  get borrowed(): number {
    return this.seats.running - this.seats.limits.seats
  }
}

/**
 * Divides the seats among the priority levels. A level gets a seat of its own at once, even while
 * that is lent: nothing more is lent until the borrowers have finished. So at most twice the seats
 * are in use. An exempt level has all the seats once more, and neither lends nor borrows.
 */
export class PriorityLevels {
  readonly #limits: FlowLimits
  /** A level that was deleted stays until a later change finds it idle. */
  readonly #levels = new Map<string, PriorityLevelState>()

  constructor(limits: FlowLimits) {
    this.#limits = limits
  }

  get all(): ReadonlyMap<string, PriorityLevelState> {
    return this.#levels
  }

  /** Takes over changed shares. Running and waiting requests stay where they are. */
  configure(specs: ReadonlyMap<string, PriorityLevelConfigurationSpec>): void {
    for (const [name, level] of this.#levels) {
      level.lendable = 0
      if (!specs.has(name) && level.seats.isIdle) this.#levels.delete(name)
    }
    let total = 0
    for (const { limited } of specs.values()) total += limited?.nominalConcurrencyShares ?? 0
    for (const [name, { limited }] of specs) {
      const level =
        this.#levels.get(name) ?? new PriorityLevelState(this.#limits, () => this.#spare() > 0)
      this.#levels.set(name, level)
      if (limited === undefined) {
        level.seats.limits = this.#limits
        level.borrowable = 0
        level.flowQueueLength = Infinity
        continue
      }
      const { lendablePercent, borrowingLimitPercent = Infinity, limitResponse } = limited
      const { queues = 0, handSize = 0, queueLengthLimit = 0 } = limitResponse.queuing ?? {}
      const own = Math.ceil((this.#limits.seats * (limited.nominalConcurrencyShares ?? 0)) / total)
      const part = (percent: number): number =>
        percent === Infinity ? percent : Math.round((own * percent) / 100)
      // As in kube-apiserver, a level without shares still runs one request at a time.
      const seats = Math.max(own, 1)
      level.seats.limits = { ...this.#limits, seats, queueLength: queues * queueLengthLimit }
      level.lendable = part(lendablePercent)
      level.borrowable = part(borrowingLimitPercent)
      level.flowQueueLength = handSize * queueLengthLimit
    }
    this.#passOn()
  }

  /** Queues a request. If too many wait in all, the level with the most drops one. */
  enqueue(level: PriorityLevelState, applicant: FlowControlSeatRequest): void {
    level.seats.enqueue(applicant)
    let longest = level.seats
    let waiting = 0
    for (const { seats } of this.#levels.values()) {
      waiting += seats.waiting
      if (seats.waiting > longest.waiting) longest = seats
    }
    if (waiting > this.#limits.queueLength) longest.dropOne()
  }

  /** Frees a seat, and passes it on. */
  release(level: PriorityLevelState, flow: string): void {
    level.seats.release(flow)
    this.#passOn()
  }

  #passOn(): void {
    for (;;) {
      let next: FairSeatQueue | undefined
      for (const { seats } of this.#levels.values()) {
        const isFirst = seats.waiting > 0 && (next === undefined || goesBefore(seats, next))
        if (isFirst && seats.canSeat()) next = seats
      }
      if (next === undefined) return
      next.seatNext()
    }
  }

  /** The lendable seats that neither their owners nor borrowers use. */
  #spare(): number {
    let spare = 0
    for (const { lendable, borrowed } of this.#levels.values())
      spare += Math.min(lendable, -borrowed)
    return spare
  }
}

/**
 * A level with free seats of its own goes first. As in kube-apiserver, lent seats go by demand: if
 * they went by shares, controllers would make pods faster than the nodes may report on them.
 */
function goesBefore(a: FairSeatQueue, b: FairSeatQueue): boolean {
  return a.load < 1 || b.load < 1 ? a.load < b.load : a.waiting > b.waiting
}
