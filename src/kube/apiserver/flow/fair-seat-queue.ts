/** The bounds on requests in flight. */
export interface FlowLimits {
  /** How many requests run at once. */
  readonly seats: number
  /** How many of those one flow may hold, so that its slow requests cannot block all others. */
  readonly seatsPerFlow: number
  /** How many requests wait for a seat. */
  readonly queueLength: number
}

/** A request that wants a seat. At most one of its methods is called, once. */
export interface FlowControlSeatRequest {
  readonly flow: string
  /** The request has a seat, and must release it. */
  seat(): void
  /** The queue is full. */
  refuse(): void
}

/** The requests of one flow, such as those of one user. */
interface FlowRequests {
  running: number
  readonly waiting: FlowControlSeatRequest[]
}

/**
 * A bounded number of seats with a bounded queue, both shared fairly. A free seat goes to the flow
 * that holds the fewest, in turn among equals. A full queue drops from the flow that has the most.
 */
export class FairSeatQueue {
  limits: FlowLimits
  readonly #canBorrow: () => boolean
  /** The flows with running or waiting requests. The one that was served last comes last. */
  readonly #flows = new Map<string, FlowRequests>()
  #running = 0
  #waiting = 0

  /** `canBorrow` tells whether one more request may run although all seats are taken. */
  constructor(limits: FlowLimits, canBorrow = (): boolean => false) {
    this.limits = limits
    this.#canBorrow = canBorrow
  }

  get running(): number {
    return this.#running
  }

  get waiting(): number {
    return this.#waiting
  }

  get isIdle(): boolean {
    return this.#flows.size === 0
  }

  /** The part of the seats that is taken; above 1 with borrowed ones. */
  get load(): number {
    return this.#running / this.limits.seats
  }

  waitingIn(name: string): number {
    return this.#flows.get(name)?.waiting.length ?? 0
  }

  /** Takes a seat if the flow can have one without waiting. */
  tryTake(name: string): boolean {
    if (!this.#hasRoom()) return false
    const flow = this.#flowOf(name)
    if (flow.running >= this.limits.seatsPerFlow) return false
    flow.running++
    this.#running++
    return true
  }

  /** Queues a request for which `tryTake` has just failed. */
  enqueue(applicant: FlowControlSeatRequest): void {
    const own = this.#flowOf(applicant.flow)
    own.waiting.push(applicant)
    if (++this.#waiting > this.limits.queueLength) this.dropOne(own.waiting)
  }

  /** Refuses the newest request of the longest queue, which is `first` among equals. */
  dropOne(first: readonly FlowControlSeatRequest[] = []): void {
    let longest = first
    for (const { waiting } of this.#flows.values()) {
      if (waiting.length > longest.length) longest = waiting
    }
    const newest = longest.at(-1)
    if (newest !== undefined && this.withdraw(newest)) newest.refuse()
  }

  /** Takes a request out of the queue. Returns false if it is not waiting. */
  withdraw(applicant: FlowControlSeatRequest): boolean {
    const flow = this.#flows.get(applicant.flow)
    const at = flow?.waiting.indexOf(applicant) ?? -1
    if (flow === undefined || at < 0) return false
    flow.waiting.splice(at, 1)
    this.#waiting--
    this.#forgetIfIdle(applicant.flow, flow)
    return true
  }

  /** Frees a seat. The caller passes it on with `seatNext`. */
  release(name: string): void {
    const flow = this.#flowOf(name)
    flow.running--
    this.#running--
    this.#forgetIfIdle(name, flow)
  }

  /** Whether a waiting request can have a seat. */
  canSeat(): boolean {
    return this.#hasRoom() && this.#nextFlow() !== undefined
  }

  /** Seats the request whose turn it is. The caller has made sure that there is room. */
  seatNext(): void {
    const next = this.#nextFlow()
    const applicant = next?.waiting.shift()
    if (next === undefined || applicant === undefined) return
    this.#waiting--
    this.#running++
    next.running++
    this.#flows.delete(applicant.flow)
    this.#flows.set(applicant.flow, next)
    applicant.seat()
  }

  #hasRoom(): boolean {
    return this.#running < this.limits.seats || this.#canBorrow()
  }

  #nextFlow(): FlowRequests | undefined {
    let next: FlowRequests | undefined
    for (const flow of this.#flows.values()) {
      const fewest = next?.running ?? this.limits.seatsPerFlow
      if (flow.waiting.length > 0 && flow.running < fewest) next = flow
      if (next?.running === 0) break
    }
    return next
  }

  #flowOf(name: string): FlowRequests {
    return this.#flows.getOrInsertComputed(name, () => ({ running: 0, waiting: [] }))
  }

  #forgetIfIdle(name: string, { running, waiting }: FlowRequests): void {
    if (running === 0 && waiting.length === 0) this.#flows.delete(name)
  }
}
