import { ThrottledLog, type Clock, type Log } from '../../../base/index.ts'
import type { Metric } from '../../api/prometheus.ts'
import { tooManyRequests } from '../api-error.ts'
import type { Action } from '../authz/action.ts'
import type { Deadline } from './deadline.ts'
import { Pacer } from './pacer.ts'
import { Seats, type Applicant, type FlowLimits } from './seats.ts'

/**
 * One thread serves all requests, so more seats would add no throughput. They would only put more
 * work ahead of each Lease renewal.
 */
export const FLOW_LIMITS: FlowLimits = { seats: 96, seatsPerUser: 64, queueLength: 2000 }

/** As in kube-apiserver, a request waits for at most this part of its timeout. */
const WAIT_SHARE = 1 / 4
/** How many requests may wait for webhooks, as a multiple of the seats. */
const SUSPENDED_PER_SEAT = 8

/** Decides when each request runs, and counts the outcomes. */
export class FlowControl {
  readonly #clock: Clock
  readonly #warnings: ThrottledLog
  readonly #seats: Seats
  readonly #suspended: Seats
  readonly #pacer: Pacer
  readonly #unseated = { exempt: 0, long: 0 }
  readonly #dispatched = { exempt: 0, limited: 0 }
  readonly #rejected = { 'queue-full': 0, 'time-out': 0 }
  #timeouts = 0

  constructor(limits: FlowLimits, clock: Clock, log: Log) {
    this.#clock = clock
    this.#warnings = new ThrottledLog(clock, log)
    this.#seats = new Seats(limits)
    this.#suspended = new Seats({
      seats: limits.seats * SUSPENDED_PER_SEAT,
      seatsPerUser: limits.seatsPerUser * SUSPENDED_PER_SEAT,
      queueLength: 0,
    })
    this.#pacer = new Pacer(clock)
  }

  /**
   * Runs `work` when it is the request's turn, or rejects with a 429. The seat is held until the
   * work has settled and the request has ended: work that outlives its timeout is still load.
   */
  async run<T>(
    user: string,
    action: Action,
    deadline: Deadline,
    work: () => Promise<T>,
  ): Promise<T> {
    deadline.check()
    const { timeoutMs } = deadline
    let release = (): void => this.#seats.release(user)
    if (timeoutMs === undefined) release = this.#runUnseated('long')
    else if (isExempt(action)) release = this.#runUnseated('exempt')
    else {
      if (!this.#seats.tryTake(user)) await this.#wait(user, deadline, timeoutMs * WAIT_SHARE)
      await this.#pacer.next()
      this.#dispatched.limited++
      deadline.onSuspend = () => (release = this.#suspend(user))
    }
    deadline.onEnd(() => (this.#timeouts += Number(deadline.isExceeded)))
    try {
      return await work()
    } finally {
      deadline.onSuspend = undefined
      deadline.onEnd(release)
    }
  }

  /** The state and the counts, under kube-apiserver's names. */
  metrics(): readonly Metric[] {
    const { running, waiting } = this.#seats
    const { exempt, long } = this.#unseated
    const level = 'priority_level'
    return [
      {
        name: 'apiserver_flowcontrol_current_executing_requests',
        help: 'Number of requests that are running, without long-running ones.',
        label: level,
        values: { exempt, limited: running },
      },
      {
        name: 'apiserver_flowcontrol_current_inqueue_requests',
        help: 'Number of requests that wait for a seat.',
        label: level,
        values: { limited: waiting },
      },
      {
        name: 'apiserver_flowcontrol_dispatched_requests_total',
        help: 'Number of requests that have started, without long-running ones.',
        label: level,
        values: this.#dispatched,
      },
      {
        name: 'apiserver_flowcontrol_rejected_requests_total',
        help: 'Number of requests that were answered with 429.',
        label: 'reason',
        values: this.#rejected,
      },
      { name: 'apiserver_longrunning_requests', help: 'Number of open streams.', value: long },
      {
        name: 'apiserver_request_terminations_total',
        help: 'Number of running requests that their timeout ended.',
        value: this.#timeouts,
      },
    ]
  }

  /** Moves a request from its seat to the suspended ones, and returns how to release it there. */
  #suspend(user: string): () => void {
    if (!this.#suspended.tryTake(user)) {
      this.#rejected['queue-full']++
      throw tooManyRequests()
    }
    this.#seats.release(user)
    return () => this.#suspended.release(user)
  }

  #runUnseated(level: 'exempt' | 'long'): () => void {
    if (level === 'exempt') this.#dispatched.exempt++
    this.#unseated[level]++
    return () => void this.#unseated[level]--
  }

  #wait(user: string, deadline: Deadline, waitMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const refuse = (reason: 'queue-full' | 'time-out'): void => {
        this.#rejected[reason]++
        this.#warnings.warn('the Kubernetes API is overloaded; answering 429', { user, reason })
        reject(tooManyRequests())
      }
      const applicant: Applicant = { user, seat: resolve, refuse: () => refuse('queue-full') }
      const timer = this.#clock.after(waitMs, () => {
        if (this.#seats.withdraw(applicant)) refuse('time-out')
      })
      this.#seats.enqueue(applicant)
      deadline.onEnd(() => {
        timer.cancel()
        if (this.#seats.withdraw(applicant)) reject(tooManyRequests())
      })
    })
  }
}

/**
 * Leases and node status never wait. If they were late, leaders and nodes would be given up, and
 * the recovery would add to the overload. Metrics are needed most at that time.
 */
function isExempt(action: Action): boolean {
  if (action.type === 'path') return action.path === '/metrics'
  const { group, resource, subresource, verb } = action
  if (verb === 'list' || verb === 'deletecollection') return false
  if (group === 'coordination.k8s.io') return resource === 'leases'
  return group === '' && resource === 'nodes' && subresource === 'status'
}
