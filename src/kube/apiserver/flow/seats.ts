/** The bounds on requests in flight. */
export interface FlowLimits {
  /** How many requests run at once. */
  readonly seats: number
  /** How many of those one user may hold, so that its slow requests cannot block all others. */
  readonly seatsPerUser: number
  /** How many requests wait for a seat. */
  readonly queueLength: number
}

/** A request that wants a seat. At most one of its methods is called, once. */
export interface Applicant {
  readonly user: string
  /** The request has a seat, and must release it. */
  seat(): void
  /** The queue is full. */
  refuse(): void
}

/** The requests of one user. */
interface Flow {
  running: number
  readonly waiting: Applicant[]
}

/**
 * A bounded number of seats with a bounded queue, both shared fairly. A free seat goes to the user
 * that holds the fewest, in turn among equals. A full queue drops from the user that has the most.
 */
export class Seats {
  readonly #limits: FlowLimits
  /** The users with running or waiting requests. The one that was served last comes last. */
  readonly #flows = new Map<string, Flow>()
  #running = 0
  #waiting = 0

  constructor(limits: FlowLimits) {
    this.#limits = limits
  }

  get running(): number {
    return this.#running
  }

  get waiting(): number {
    return this.#waiting
  }

  /** Takes a seat if `user` can have one without waiting. */
  tryTake(user: string): boolean {
    if (this.#running >= this.#limits.seats) return false
    const flow = this.#flowOf(user)
    if (flow.running >= this.#limits.seatsPerUser) return false
    flow.running++
    this.#running++
    return true
  }

  /** Queues a request for which `tryTake` has just failed. */
  enqueue(applicant: Applicant): void {
    const own = this.#flowOf(applicant.user)
    own.waiting.push(applicant)
    if (++this.#waiting <= this.#limits.queueLength) return
    let longest = own.waiting
    for (const { waiting } of this.#flows.values()) {
      if (waiting.length > longest.length) longest = waiting
    }
    const newest = longest.at(-1) ?? applicant
    this.withdraw(newest)
    newest.refuse()
  }

  /** Takes a request out of the queue. Returns false if it is not waiting. */
  withdraw(applicant: Applicant): boolean {
    const flow = this.#flows.get(applicant.user)
    const at = flow?.waiting.indexOf(applicant) ?? -1
    if (flow === undefined || at < 0) return false
    flow.waiting.splice(at, 1)
    this.#waiting--
    this.#forgetIfIdle(applicant.user, flow)
    return true
  }

  /** Frees a seat of `user`, and passes it on. */
  release(user: string): void {
    const flow = this.#flowOf(user)
    flow.running--
    this.#running--
    this.#forgetIfIdle(user, flow)
    if (this.#waiting > 0) this.#seatNext()
  }

  #seatNext(): void {
    let next: Flow | undefined
    for (const flow of this.#flows.values()) {
      const fewest = next?.running ?? this.#limits.seatsPerUser
      if (flow.waiting.length > 0 && flow.running < fewest) next = flow
    }
    const applicant = next?.waiting.shift()
    if (next === undefined || applicant === undefined) return
    this.#waiting--
    this.#running++
    next.running++
    this.#flows.delete(applicant.user)
    this.#flows.set(applicant.user, next)
    applicant.seat()
  }

  #flowOf(user: string): Flow {
    const flow = this.#flows.get(user) ?? { running: 0, waiting: [] }
    this.#flows.set(user, flow)
    return flow
  }

  #forgetIfIdle(user: string, { running, waiting }: Flow): void {
    if (running === 0 && waiting.length === 0) this.#flows.delete(user)
  }
}
